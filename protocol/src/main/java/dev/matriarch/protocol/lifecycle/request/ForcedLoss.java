package dev.matriarch.protocol.lifecycle.request;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells the operator which WAL a forced failover would leave behind, or has left. */
final class ForcedLoss {
  private ForcedLoss() {}

  /** Refuses a failover that is to fetch WAL, if the election cannot fetch from some member. */
  static Optional<OperatorAnswer> refusal(NodeState candidate, SwitchoverRequest request) {
    return request.skipsFetch()
        ? Optional.empty()
        : keptDown(candidate).or(() -> passiveAhead(candidate));
  }

  /** A passive standby is not fenced, so the election does not learn its position. */
  private static Optional<OperatorAnswer> passiveAhead(NodeState candidate) {
    var own = candidate.reported().local().flatMap(LocalPostgres::position);
    var fetched =
        Stream.concat(
                own.stream(),
                Stream.concat(
                        holders(candidate).stream(),
                        candidate.members().of(candidate.self()).stream())
                    .filter(it -> !it.tags().isPassive())
                    .flatMap(it -> position(candidate, it).stream()))
            .max(Comparator.naturalOrder());
    return fetched
        .flatMap(end ->
            holders(candidate).stream()
                .filter(it -> it.tags().isPassive())
                .filter(
                    it -> position(candidate, it).filter(has -> has.compareTo(end) > 0).isPresent())
                .findFirst())
        .map(it ->
            OperatorAnswer.notPossible(
                "failover is not possible: %1$s has WAL that the other members lack, but a delayed or archive-only replica takes no part in an election. Remove recovery_min_apply_delay or the tag nostream from %1$s, and reload it. To give up that WAL instead, add --no-fetch."
                    .formatted(it.node())));
  }

  /**
   * A pause keeps a member's server down, so the election could neither learn its position nor
   * fetch from it. A stopped cluster starts its servers for an election.
   */
  private static Optional<OperatorAnswer> keptDown(NodeState candidate) {
    if (candidate.mode() != Mode.PAUSED) {
      return Optional.empty();
    }
    return holders(candidate).stream()
        .filter(it -> it.state() == PgState.STOPPED || it.state() == PgState.CRASHED)
        .filter(it -> it.ability().filter(ForcedLoss::cannotStart).isEmpty())
        .findFirst()
        .map(it ->
            OperatorAnswer.notPossible(
                ("failover is not possible: %1$s may have commits that %2$s lacks, but its"
                        + " PostgreSQL is down, and the cluster is paused. Run `matriarch restart"
                        + " %1$s` first. To give up those commits instead, add --no-fetch.")
                    .formatted(it.node(), candidate.self())));
  }

  private static boolean cannotStart(Ability ability) {
    return ability.hindrances().contains(Hindrance.UNREADABLE);
  }

  /**
   * Compares the winner with what the other members last reported. This must precede the promotion,
   * after which they are rewound.
   */
  static Optional<String> of(NodeState winner) {
    var local = winner.reported().local();
    var end = local.flatMap(it -> it.replication().covers().or(it::position));
    if (end.isEmpty() || winner.record().isEmpty()) {
      return Optional.empty();
    }
    var record = winner.record().get();
    var losses = new ArrayList<String>();
    var unknown = new ArrayList<String>();
    for (var member : holders(winner)) {
      var position = position(winner, member);
      if (position.isEmpty()) {
        unknown.add("\"%s\"".formatted(member.node()));
      } else if (position.get().compareTo(end.get()) > 0) {
        var bytes = WalLoss.bytes(end.get(), position.get(), record.history());
        losses.add("%d bytes on \"%s\"".formatted(bytes, member.node()));
      }
    }
    var notes = new ArrayList<String>();
    if (!losses.isEmpty()) {
      notes.add("WAL that was not fetched is lost: " + String.join(", ", losses));
    }
    winner
        .election()
        .view()
        .confirmed()
        .filter(it -> it.isOfData(record) && it.position().compareTo(end.get()) > 0)
        .map(it ->
            "confirmed commits are lost: the WAL ends at %s, but a synchronous standby had confirmed %s"
                .formatted(end.get().lsn(), it.position().lsn()))
        .ifPresent(notes::add);
    if (!unknown.isEmpty()) {
      notes.add(
          "WAL may be lost on members whose position is unknown: " + String.join(", ", unknown));
    }
    return notes.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", notes));
  }

  /** A voter's promise is exact, whereas its status may be old, or blank after its fence. */
  private static Optional<Position> position(NodeState winner, MemberStatus member) {
    return winner.election().view().fencedAt().entrySet().stream()
        .filter(it -> it.getKey().node().equals(member.node()))
        .map(Map.Entry::getValue)
        .max(Comparator.naturalOrder())
        .or(() ->
            member.timeline().flatMap(it -> member.newest().map(lsn -> new Position(it, lsn))));
  }

  /**
   * The other reachable members that may have data of this cluster. A server that is down reports
   * only a foreign system identifier.
   */
  private static List<MemberStatus> holders(NodeState node) {
    var cluster = node.record().flatMap(ClusterRecord::systemIdentifier);
    return node.members().all().values().stream()
        .filter(it -> !it.node().equals(node.self()))
        .filter(it -> it.postgres().isPresent() && it.role() != PgRole.UNINITIALIZED)
        .filter(it -> it.systemIdentifier().isEmpty() || it.systemIdentifier().equals(cluster))
        .toList();
  }
}
