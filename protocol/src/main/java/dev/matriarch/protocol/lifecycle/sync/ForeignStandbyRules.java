package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress.Mismatch;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.InstanceStatus.WalSender;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.IncarnationName;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detects a server that streams from the primary in a member's name, such as a copy of its data:
 * the primary has more connections of that name than the member's agent reports. No election can
 * consult that server, so its confirmations must not count.
 */
public final class ForeignStandbyRules {
  /** A member reports nothing of its stream during each short operation. */
  private static final Duration REPORT_HOLDS = Duration.ofSeconds(3);

  private static final Set<String> RECEIVING = Set.of("catchup", "streaming");

  private ForeignStandbyRules() {}

  /** Compares the primary's connections with the members' reports. */
  static void advance(NodeTurn turn) {
    var node = turn.node();
    var mismatches = new HashMap<Incarnation, Mismatch>();
    connections(node)
        .forEach((name, senders) -> {
          var before = Optional.ofNullable(node.sync().mismatches().get(name));
          var reported = reportedStreams(node, name);
          if (reported.isEmpty()) {
            before.filter(it -> isCurrent(it, turn.now)).ifPresent(it -> mismatches.put(name, it));
          } else if (senders.size() > reported.get()) {
            var since =
                before
                    .filter(it -> isCurrent(it, turn.now) || hasLasted(node, it))
                    .map(Mismatch::since)
                    .orElse(turn.now);
            mismatches.put(name, new Mismatch(since, turn.now));
          }
        });
    turn.sync = turn.sync.mismatching(Map.copyOf(mismatches));
  }

  /** The names that no setting may list. */
  static Set<Incarnation> misused(NodeState node, Duration now) {
    var names = new HashSet<Incarnation>();
    node.sync()
        .mismatches()
        .forEach((name, it) -> {
          if (isCurrent(it, now) && hasLasted(node, it)) {
            names.add(name);
          }
        });
    return names;
  }

  public static Stream<Condition> conditions(NodeState node, Duration now) {
    return misused(node, now).stream()
        .sorted(Comparator.comparing(IncarnationName::format))
        .map(name -> condition(name, connections(node).getOrDefault(name, List.of())));
  }

  private static Condition condition(Incarnation name, List<WalSender> senders) {
    var addresses =
        senders.stream()
            .map(it -> it.clientAddress().orElse("a Unix socket"))
            .distinct()
            .sorted()
            .collect(Collectors.joining(" or "));
    return ConditionCode.FOREIGN_STANDBY
        .of(
            "does not use %s as a synchronous standby, because another server%s streams in its name"
                .formatted(name.node(), addresses.isEmpty() ? "" : " at " + addresses))
        .withSubject(IncarnationName.format(name))
        .advise("Stop that server, or clear its primary_conninfo");
  }

  /** Longer than a member's report can lag behind. */
  private static boolean hasLasted(NodeState node, Mismatch mismatch) {
    var lasted = mismatch.reportedAt().minus(mismatch.since());
    return lasted.compareTo(CatchUpRules.stallsAfter(node)) >= 0;
  }

  private static boolean isCurrent(Mismatch mismatch, Duration now) {
    return now.minus(mismatch.reportedAt()).compareTo(REPORT_HOLDS) < 0;
  }

  private static Map<Incarnation, List<WalSender>> connections(NodeState node) {
    var byName = new HashMap<Incarnation, List<WalSender>>();
    for (var sender : node.postgres().status().map(InstanceStatus::walSenders).orElse(List.of())) {
      IncarnationName.parse(sender.applicationName())
          .filter(it -> RECEIVING.contains(sender.state()) && !it.node().equals(node.self()))
          .ifPresent(it ->
              byName.merge(
                  it,
                  List.of(sender),
                  (some, more) -> Stream.concat(some.stream(), more.stream()).toList()));
    }
    return byName;
  }

  /** How many streams of this name the member has; empty if that is unknown or does not matter. */
  private static Optional<Integer> reportedStreams(NodeState node, Incarnation name) {
    var member = name.node();
    var status =
        node.members().of(member).filter(_ -> node.election().present().nodes().contains(member));
    if (status.isEmpty()) {
      return Optional.empty();
    }
    var report = status.get();
    if (report
        .incarnation()
        .filter(it -> Incarnation.isAssigned(it) && it != name.number())
        .isPresent()) {
      // The name is that of earlier data, and can never join the set again.
      var isListed = node.syncSet().filter(it -> it.members().contains(name)).isPresent();
      return isListed ? Optional.of(0) : Optional.empty();
    }
    if (report.streams()) {
      return Optional.of(report.upstream().orElse(node.self()).equals(node.self()) ? 1 : 0);
    }
    var isDown = report.state() == PgState.STOPPED || report.state() == PgState.CRASHED;
    return isDown || wouldShowStream(report) ? Optional.of(0) : Optional.empty();
  }

  /**
   * A server that does not answer its agent has no timeline, and may still stream. An older Patroni
   * never reports a replication state.
   */
  private static boolean wouldShowStream(MemberStatus report) {
    return report.state() == PgState.RUNNING
        && report.timeline().isPresent()
        && (report.ability().isPresent() || report.replicationState().isPresent());
  }
}
