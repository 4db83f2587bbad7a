package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.ReplayWatch;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.ReplayLead;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/**
 * A standby with a replay backlog is no candidate while another would accept writes sooner. It
 * still votes and provides its WAL, so no safety argument depends on these rules. The wait costs
 * little if the other fails to win, because replay continues meanwhile.
 */
final class ReplayRules {

  /** For a fence that reads the backlog from disk, a fetch, and a split vote. */
  private static final Duration AWAITS_FASTER = Duration.ofSeconds(10);

  private ReplayRules() {}

  /** Before each decision. */
  static void advance(NodeTurn turn) {
    var node = turn.node();
    var until = Optional.<Duration>empty();
    if (isExempt(node)) {
      until = Optional.of(turn.now);
    } else if (node.leader().isEmpty()) {
      until =
          turn.replay
              .yieldsUntil()
              .or(() ->
                  Optional.of(
                      SlotRules.endOfHeadStart(turn, node).plus(turn.scaled(AWAITS_FASTER))));
    }
    turn.replay =
        new ReplayWatch(
            until.filter(turn::hasCome).isPresent() ? Optional.empty() : faster(node, turn.now),
            until);
  }

  /**
   * The leader's choice stands. Only a successor that may have to fetch WAL needs the others to
   * yield.
   */
  private static boolean isExempt(NodeState node) {
    var view = node.election().view();
    return node.holdsLease()
        || node.isNamedSuccessor()
        || view.successorAwaitsWal()
        || (view.departure().filter(Departure::released).isPresent()
            && !node.replayLead().canFetch());
  }

  /** Once it is fenced, a standby does not begin to yield: that would abort its own campaign. */
  private static Optional<MemberStatus> faster(NodeState node, Duration now) {
    var standby = node.postgres().standby();
    var replayed = standby.flatMap(InstanceStatus.Standby::replayed).orElse(Lsn.ZERO);
    var known =
        node.replay()
            .faster()
            .filter(
                it -> replayed.bytesBehind(it.replayed().orElseThrow()) > ReplayLead.BACKLOG_BYTES)
            .filter(it -> node.members().of(it.node()).filter(ReplayLead::isCandidate).isPresent());
    // A member reports no position for a moment after each operation.
    var isUnobserved =
        known
            .flatMap(it -> node.members().of(it.node()))
            .filter(it -> it.replayed().isEmpty())
            .isPresent();
    if (standby.isEmpty() || isUnobserved || node.orders().fenceFor().isPresent()) {
      return known;
    }
    if (standby.get().toReplay() <= ReplayLead.BACKLOG_BYTES) {
      return Optional.empty();
    }
    var own =
        MemberStatus.builder(node.self())
            .timeline(Optional.of(standby.get().timeline()))
            .received(standby.get().received())
            .replayed(standby.get().replayed())
            .slots(SlotRules.report(node))
            .ability(Optional.of(MemberReport.ability(node, now)))
            .build();
    return node.members().all().values().stream()
        .filter(it -> !it.node().equals(node.self()) && node.replayLead().overtakes(it, own))
        .max(Comparator.comparing(it -> it.replayed().orElseThrow()));
  }
}
