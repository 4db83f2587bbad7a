package dev.matriarch.protocol.lifecycle.server;

import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.PinnedData;
import dev.matriarch.protocol.lifecycle.state.server.GuardianWatch;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.MaintenanceRules;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps PostgreSQL under a guardian that knows the lease. A server without one is adopted, and a
 * primary that cannot be protected is stopped.
 */
public final class GuardianWatchRules {

  private GuardianWatchRules() {}

  public static GuardianRules.Order order(NodeState node, Duration now) {
    var mayOutliveLease =
        MaintenanceRules.mayOutliveLease(
            node.lease(),
            node.orders(),
            node.readings().guardian().deadline(),
            node.self(),
            node.members().all().values());
    return GuardianRules.order(
        node.lease(),
        node.instance(now),
        node.work().busy(),
        mayOutliveLease,
        node.dynamic().detection().fenceTimeout(),
        now);
  }

  public static void read(NodeTurn turn, HostObservations readings) {
    var isLost = turn.readings.guardian().present() && !readings.guardian().present();
    turn.readings = readings;
    if (isLost && turn.postgres.postmaster().isPresent()) {
      turn.observe();
    }
    var node = turn.node();
    var watch = turn.guardian;
    var adopting =
        watch.adopting() || (watch.due() && !readings.guardian().present() && adopt(turn, node));

    // Such a primary would outlive its lease if the agent died.
    var unguarded =
        !readings.guardian().protects()
            && isLeadersPrimary(node, turn.now)
            && !delaysAdoption(node);
    // Each operation leaves the server unobserved for a moment, which does not restart the time.
    var isUnknown =
        !readings.guardian().protects()
            && node.holdsLease()
            && !node.isPaused()
            && node.instance(turn.now) instanceof Instance.Unobserved;
    var since =
        unguarded
            ? Optional.of(watch.unguardedSince().orElse(turn.now))
            : watch.unguardedSince().filter(_ -> isUnknown);
    var stopping =
        unguarded
            && since.filter(it -> turn.hasCome(it.plus(ElectionTiming.UNGUARDED_MAX))).isPresent();
    if (stopping && !watch.stopping()) {
      turn.emit(
          new NodeEffect.Log(
              NodeEffect.Log.Level.ERROR,
              "PostgreSQL is running as primary without a guardian; stopping it"));
      turn.emit(new NodeEffect.StopNow(true));
    }
    turn.guardian = new GuardianWatch(false, adopting, since, stopping);
  }

  /**
   * Whether the adoption of pinned data waits for the guardian. A guardian may start slowly on a
   * busy server. No member copies the pinned data before the record has its identifier, so that
   * step waits, and the server keeps running.
   */
  public static boolean delaysAdoption(NodeState node) {
    return new PinnedData(node).awaited().isPresent()
        && !node.followsSource()
        && !node.readings().guardian().protects();
  }

  private static boolean isLeadersPrimary(NodeState node, Duration now) {
    if (!node.holdsLease() || node.isPaused()) {
      return false;
    }
    var instance = node.instance(now);
    return instance.runsAsPrimary() || instance instanceof Instance.Promoting;
  }

  /** A server that may be a primary is adopted only under a lease. */
  private static boolean adopt(NodeTurn turn, NodeState node) {
    var postmaster = node.postgres().postmaster();
    var instance = node.instance(turn.now);
    var standby = instance instanceof Instance.Standby;
    var deadline =
        !standby && node.lease() instanceof LeaseView.Mine(_, var until, _)
            ? Optional.of(until)
            : Optional.<Duration>empty();
    if (postmaster.isEmpty()
        || node.work().busy().filter(it -> !it.keepsPostmaster()).isPresent()
        || node.isForeign(instance)
        || !(standby || deadline.isPresent())) {
      return false;
    }
    turn.emit(new NodeEffect.Adopt(postmaster.get(), deadline));
    return true;
  }
}
