package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.etcd.state.RaceVerdict;
import dev.matriarch.protocol.etcd.state.WalFetch;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * When a candidate streams WAL from another member, as in the built-in election.
 *
 * <p>A fetch proves nothing. It ends with a fence, and the candidate then queries the members again
 * and repeats the proof of {@link Acknowledged}. A forced failover needs no proof, but first
 * fetches from the member with the most WAL, for as long as that makes progress. So does a member
 * whose deferral has ended, if it may do without that WAL.
 */
final class FetchRules {

  private static final Duration RECHECK_INTERVAL = Duration.ofMillis(200);

  private FetchRules() {}

  /** What the local PostgreSQL has to fetch at {@code now}. */
  static Optional<ElectionOrders.Fetch> order(WalFetch fetch, Duration now) {
    return switch (fetch) {
      case WalFetch.ForProof(var order) -> Optional.of(order);
      // Progress shows only when the transfer ends, so it is interrupted at the deadline.
      case WalFetch.Forced(var order, _, var until) ->
          now.compareTo(until) < 0 ? Optional.of(order) : Optional.empty();
      case WalFetch.Overtaking(var current, _) -> current.flatMap(it -> order(it, now));
      case WalFetch.None _, WalFetch.AwaitingPositions _, WalFetch.Finished _ -> Optional.empty();
    };
  }

  /** Starts or ends the fetch that {@code verdict} calls for, and returns the verdict to act on. */
  static RaceVerdict apply(EtcdTurn turn, RaceView view, RaceVerdict verdict) {
    if (verdict instanceof RaceVerdict.Overtake overtake) {
      return overtake(turn, overtake);
    }
    if (verdict instanceof RaceVerdict.Fetch(var order)) {
      turn.fetch = new WalFetch.ForProof(order);
    } else if (turn.fetch instanceof WalFetch.Overtaking
        && verdict instanceof RaceVerdict.Campaign) {
      turn.fetch = WalFetch.NONE;
    } else if (turn.fetch instanceof WalFetch.ForProof
        && !(verdict instanceof RaceVerdict.Ask)
        && !isBeingFenced(view)) {
      turn.fetch = WalFetch.NONE;
    }
    if (!(verdict instanceof RaceVerdict.Campaign) || !mayLoseWal(view)) {
      return verdict;
    }
    if (turn.fetch instanceof WalFetch.None || turn.fetch instanceof WalFetch.AwaitingPositions) {
      if (view.answers().isEmpty()) {
        return new RaceVerdict.Ask();
      }
      turn.fetch = beforeForcedFailover(turn.fetch, view, view.answers().get());
    }
    return switch (turn.fetch) {
      case WalFetch.Forced forced -> new RaceVerdict.Fetch(forced.order());
      case WalFetch.AwaitingPositions _ ->
          new RaceVerdict.Wait(
              view.now().plus(RECHECK_INTERVAL), "another member's WAL position is not known yet");
      case WalFetch.None _, WalFetch.ForProof _, WalFetch.Overtaking _, WalFetch.Finished _ ->
          verdict;
    };
  }

  private static RaceVerdict overtake(EtcdTurn turn, RaceVerdict.Overtake verdict) {
    var before =
        turn.fetch instanceof WalFetch.Overtaking it
            ? it
            : new WalFetch.Overtaking(Optional.empty(), Set.of());
    var current =
        before
            .current()
            .or(() ->
                verdict.orders().stream()
                    .filter(it -> !before.stalled().contains(it.from()))
                    .max(Comparator.comparing(ElectionOrders.Fetch::upTo))
                    .map(it -> begun(it, turn.now)));
    turn.fetch = new WalFetch.Overtaking(current, before.stalled());
    return current.<RaceVerdict>map(it -> new RaceVerdict.Fetch(it.order())).orElse(verdict.then());
  }

  private static WalFetch.Forced begun(ElectionOrders.Fetch order, Duration now) {
    return new WalFetch.Forced(
        order, Optional.empty(), now.plus(ElectionTiming.ETCD_FETCH_TIMEOUT));
  }

  /**
   * In asynchronous mode only the fetch asks for a fence, which withholds the position at first.
   */
  private static boolean isBeingFenced(RaceView view) {
    return Acknowledged.of(view).isEmpty() && view.local().position().isEmpty();
  }

  /** A standby leader gets what it lacks from the source. */
  private static boolean mayLoseWal(RaceView view) {
    var keys = view.memory().keys();
    return CandidateCheck.isForced(view)
        && keys.initialize().value().isPresent()
        && view.local().primaryOn().isEmpty()
        && view.local().position().isPresent()
        && (SyncKeys.set(keys.sync()).isPresent()
            || !StandbyCluster.isIn(keys.config().value().orElse(Map.of())));
  }

  private static WalFetch beforeForcedFailover(
      WalFetch before, RaceView view, Map<NodeId, PeerAnswer> answers) {
    var keys = view.memory().keys();
    var until =
        before instanceof WalFetch.AwaitingPositions(var end)
            ? end
            : view.now().plus(ElectionTiming.ETCD_POSITION_TIMEOUT);
    var isUnmeasured =
        answers.values().stream()
            .anyMatch(it ->
                it.position().isEmpty() && it.systemIdentifier().equals(keys.initialize().value()));
    // In a pause no agent starts its PostgreSQL, unless it has stopped it with the cluster.
    var mayStart = keys.mode() != Mode.PAUSED;
    if (isUnmeasured && mayStart && view.now().compareTo(until) < 0) {
      return new WalFetch.AwaitingPositions(until);
    }
    return fromBest(answers)
        .filter(it -> !has(view.local(), it))
        .<WalFetch>map(it -> begun(it, view.now()))
        .orElseGet(WalFetch.Finished::new);
  }

  /** All WAL of the standby that has the most. */
  static Optional<ElectionOrders.Fetch> fromBest(Map<NodeId, PeerAnswer> answers) {
    return answers.entrySet().stream()
        .filter(it -> !it.getValue().primary())
        .flatMap(it ->
            it
                .getValue()
                .position()
                .map(end -> new ElectionOrders.Fetch(it.getKey(), end))
                .stream())
        .max(
            Comparator.comparing(ElectionOrders.Fetch::upTo)
                .thenComparing(ElectionOrders.Fetch::from));
  }

  /** Ends a fetch that is complete, has stalled, or is no longer wanted. */
  static void advance(EtcdTurn turn) {
    if (turn.fetch instanceof WalFetch.None || turn.role instanceof EtcdRole.Forcing) {
      return;
    }
    if (!isWanted(turn)) {
      turn.fetch = WalFetch.NONE;
    } else if (turn.fetch instanceof WalFetch.ForProof(var order) && has(turn.local, order)) {
      end(turn, WalFetch.NONE);
    } else if (turn.fetch instanceof WalFetch.Forced forced) {
      advanced(turn, forced)
          .ifPresentOrElse(it -> turn.fetch = it, () -> end(turn, new WalFetch.Finished()));
    } else if (turn.fetch instanceof WalFetch.Overtaking(var current, var stalled)
        && current.isPresent()) {
      var next = advanced(turn, current.get());
      if (next.isPresent()) {
        turn.fetch = new WalFetch.Overtaking(next, stalled);
        return;
      }
      var all = new HashSet<>(stalled);
      if (!has(turn.local, current.get().order())) {
        all.add(current.get().order().from());
      }
      end(turn, new WalFetch.Overtaking(next, all));
    }
  }

  /** An earlier agent's key with this member's name only delays a forced failover. */
  private static boolean isWanted(EtcdTurn turn) {
    var memory = turn.memory.orElseThrow();
    var leader = memory.keys().leader();
    if (turn.fetch instanceof WalFetch.Overtaking) {
      // It outlasts a leader that never serves, or each such leader would restart its deadline.
      return !memory.keys().mode().isPaused()
          && (leader.isEmpty() || memory.firstRaceAt().isPresent());
    }
    return turn.fetch instanceof WalFetch.ForProof
        ? leader.isEmpty()
        : leader.equals(turn.ownKey())
            && CandidateCheck.isForced(LeaderRaceRules.view(turn, Optional.empty()));
  }

  /** Empty once the fetch is complete or has stalled. */
  private static Optional<WalFetch.Forced> advanced(EtcdTurn turn, WalFetch.Forced forced) {
    var replication = turn.local.replication();
    var position = turn.local.position();
    if (position.isEmpty() || replication.fetching()) {
      return Optional.of(forced);
    }
    var hasAdvanced =
        replication.fencedFor().isPresent()
            && forced.reached().filter(it -> position.get().compareTo(it) <= 0).isEmpty();
    if (has(turn.local, forced.order()) || (!hasAdvanced && turn.reached(forced.until()))) {
      return Optional.empty();
    }
    return Optional.of(
        hasAdvanced
            ? new WalFetch.Forced(
                forced.order(), position, turn.now.plus(ElectionTiming.ETCD_FETCH_TIMEOUT))
            : forced);
  }

  private static void end(EtcdTurn turn, WalFetch next) {
    turn.fetch = next;
    if (turn.role instanceof EtcdRole.Following) {
      turn.due(EtcdCall.LEAD, turn.now);
    }
  }

  static boolean has(LocalPostgres local, ElectionOrders.Fetch order) {
    return reached(local).filter(it -> it.compareTo(order.upTo()) >= 0).isPresent();
  }

  /** Up to where this member has every complete record. */
  static Optional<Position> reached(LocalPostgres local) {
    return local
        .position()
        .map(end -> local.replication().covers().filter(it -> it.compareTo(end) > 0).orElse(end));
  }
}
