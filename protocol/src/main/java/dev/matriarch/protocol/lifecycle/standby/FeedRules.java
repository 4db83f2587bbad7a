package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Cascade;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.CascadeRules;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Optional;

/** Decides where a standby gets its WAL: from the leader, another standby or the archive. */
public final class FeedRules {
  /** Long enough for the parent to report its position twice. */
  private static final Duration LEAVE_AFTER = Duration.ofSeconds(3);

  /** A parent that fails repeatedly must not interrupt its children each time. */
  private static final Duration RETURN_AFTER = Duration.ofSeconds(30);

  private FeedRules() {}

  public static Goal.Feed of(NodeState node) {
    if (node.readings().tags().noStream()) {
      return new Goal.Feed.Archive();
    }
    return node.cascade()
        .parent()
        .<Goal.Feed>map(
            it -> new Goal.Feed.Parent(it, usable(node, it).flatMap(MemberStatus::newest)))
        .orElseGet(Goal.Feed.Direct::new);
  }

  /**
   * Whether this is a delayed or archive-only standby that no commit waits for. It is neither
   * fenced nor measured, because both would restart a delayed replica at each election.
   */
  public static boolean isPassive(NodeState node) {
    return node.readings().tags().isPassive()
        && !node.holdsLease()
        && node.syncSet().filter(it -> it.names(node.self())).isEmpty();
  }

  /**
   * Whether this is a passive standby that keeps running although a fence is requested. Its voter
   * then promises without a position, which counts for the majority only.
   */
  public static boolean skipsFence(NodeState node, Instance instance) {
    return node.orders().fenceFor().isPresent()
        && isPassive(node)
        && node.work().becomingPrimaryOn().isEmpty()
        && switch (instance) {
          case Instance.Standby _ -> true;
          case Instance.Starting _, Instance.Unresponsive _ -> !instance.runsAsPrimary();
          default -> false;
        };
  }

  public static void advance(NodeTurn turn) {
    var tags = turn.readings.tags();
    var tagged = tags.replicateFrom();
    if (tagged.isEmpty() || tags.noStream()) {
      turn.cascade = Cascade.NONE;
      return;
    }
    var node = turn.node();
    var parent = tagged.get();
    var instance = turn.instance();
    if (instance instanceof Instance.Unobserved || !node.work().isIdle()) {
      return;
    }
    var isFenced = node.orders().fenceFor().isPresent() && !skipsFence(node, instance);
    if (!(instance instanceof Instance.Standby standby)
        || isFenced
        || node.holdsLease()
        || node.leader().equals(tagged)) {
      turn.cascade = Cascade.direct(turn.cascade.returnAt());
    } else if (!turn.cascade.parent().equals(tagged)) {
      turn.cascade = withoutParent(turn, parent, standby);
    } else if (node.leader().isEmpty()) {
      turn.cascade = Cascade.behind(parent, Optional.empty());
    } else {
      turn.cascade = withParent(turn, parent, standby);
    }
  }

  private static Cascade withParent(NodeTurn turn, NodeId parent, Instance.Standby standby) {
    var node = turn.node();
    var isFed =
        usable(node, parent).isPresent()
            && standby.upstream().equals(Optional.of(parent))
            && standby.notStreamingFor().isZero();
    var brokenSince =
        isFed
            ? turn.cascade.brokenSince().filter(_ -> node.postgres().interruption().isPresent())
            : turn.cascade.brokenSince().or(() -> Optional.of(turn.now));
    // A restarted agent has not heard from the synchronous standbys yet either.
    var isNeeded = isNeeded(node) && (isFed || node.walFence().upstream().isPresent());
    var isOverdue = brokenSince.filter(it -> turn.hasCome(it.plus(LEAVE_AFTER))).isPresent();
    if (isNeeded || (isOverdue && !isFed)) {
      var why =
          isNeeded
              ? "commits need this member as a synchronous standby"
              : obstacle(node, parent).orElse("no WAL arrives from " + parent);
      turn.info("streaming from the leader instead of %s: %s".formatted(parent, why));
      return Cascade.direct(Optional.of(turn.after(RETURN_AFTER)));
    }
    return Cascade.behind(parent, brokenSince);
  }

  private static Cascade withoutParent(NodeTurn turn, NodeId parent, Instance.Standby standby) {
    var node = turn.node();
    var status = isNeeded(node) ? Optional.<MemberStatus>empty() : usable(node, parent);
    var returnAt = turn.cascade.returnAt().filter(it -> !turn.hasCome(it));
    if (returnAt.isPresent()) {
      return Cascade.direct(status.isPresent() ? returnAt : Optional.of(turn.after(RETURN_AFTER)));
    }
    var leaderHad = node.leader().flatMap(node.members()::endOf);
    var keepsUp =
        status
            .flatMap(MemberStatus::newest)
            .flatMap(has -> leaderHad.filter(it -> has.compareTo(it) >= 0))
            .isPresent();
    return (keepsUp && standby.position().timeline() == node.timeline())
            || mayStreamFrom(parent, node, standby)
        ? Cascade.behind(parent, Optional.empty())
        : Cascade.NONE;
  }

  /**
   * Whether the standby's upstream is {@code parent}, or it streams from an unknown one. A
   * restarted agent recognizes the upstream only once that member has reported its address.
   */
  private static boolean mayStreamFrom(NodeId parent, NodeState node, Instance.Standby standby) {
    var isUnknown =
        standby.upstream().isEmpty()
            && node.walFence().upstream().isEmpty()
            && node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent();
    return isUnknown || standby.upstream().equals(Optional.of(parent));
  }

  /** For operators: why this standby does not follow its {@code replicatefrom} tag. */
  public static Optional<String> problem(NodeState node) {
    var tags = node.readings().tags();
    if (tags.noStream()
        || node.cascade().parent().isPresent()
        || node.postgres().standby().isEmpty()) {
      return Optional.empty();
    }
    return tags.replicateFrom()
        .filter(it -> !node.leader().equals(Optional.of(it)) && !node.holdsLease())
        .flatMap(it ->
            obstacle(node, it)
                .map(why -> "streams from the leader instead of %s: %s".formatted(it, why)));
  }

  private static Optional<MemberStatus> usable(NodeState node, NodeId parent) {
    var status = node.members().of(parent);
    return status.isPresent() && node.leader().isPresent() && obstacle(node, parent).isEmpty()
        ? status
        : Optional.empty();
  }

  private static Optional<String> obstacle(NodeState node, NodeId parent) {
    return node.leader()
        .flatMap(it ->
            CascadeRules.obstacle(node.self(), parent, it, node.timeline(), node.members().all()));
  }

  private static boolean isNeeded(NodeState node) {
    return node.leader()
        .filter(it ->
            CascadeRules.isNeeded(
                node.self(),
                node.effectiveTags(),
                node.syncPolicy(it),
                node.syncSet(),
                node.members().all()))
        .isPresent();
  }
}
