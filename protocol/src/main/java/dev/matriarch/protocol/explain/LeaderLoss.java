package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.candidate.Candidate;
import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.SynchronousCommit;
import dev.matriarch.protocol.timeline.WalLoss;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A forecast of what would happen if the leader failed now, from one node's view. A real election
 * uses the positions that the voters report at that time.
 *
 * @param successor the probable new leader; empty if there would be none
 * @param atRiskBytes the WAL that would be lost; {@link Long#MAX_VALUE} if unknown, 0 in
 *     synchronous mode
 * @param text one sentence without a final period
 */
public record LeaderLoss(NodeId leader, Optional<NodeId> successor, long atRiskBytes, String text) {
  private static final long KILOBYTE = 1024;

  /**
   * The forecast for {@code view}, or empty without a leader.
   *
   * @param now on the host's clock since boot
   */
  public static Optional<LeaderLoss> of(NodeView view, Limits limits, Duration now) {
    var cluster = ExplanationFacts.of(view, limits, now);
    return cluster.leader().map(it -> of(cluster, it));
  }

  private static LeaderLoss of(ExplanationFacts cluster, NodeId leader) {
    if (cluster.view().pause()) {
      return noSuccessor(leader, "there would be no automatic failover: the cluster is paused");
    }
    if (cluster.view().allMembers().size() == 1) {
      return noSuccessor(leader, "no failover would be possible: it is the only member");
    }
    if (cluster.storeFailure().isPresent()) {
      return noSuccessor(
          leader, "a failover might not succeed: etcd is unreachable or rejects writes");
    }
    return cluster
        .ranking()
        .best(
            leader,
            cluster.view().members().values(),
            it -> CandidateReasons.of(cluster, it.node()).holds(),
            byWal(cluster))
        .flatMap(cluster::status)
        .map(it -> withSuccessor(cluster, leader, it))
        .orElseGet(
            () -> noSuccessor(leader, prospect(cluster, leader) + ": " + why(cluster, leader)));
  }

  /** An election ignores rehearsals, so a standby that has not passed one might still succeed. */
  private static String prospect(ExplanationFacts cluster, NodeId leader) {
    var isInDoubt =
        cluster.tooFewReachable().isEmpty()
            && cluster.set().filter(it -> it.copies() == 1).isEmpty()
            && cluster.view().members().values().stream()
                .filter(it -> !it.node().equals(leader))
                .anyMatch(it -> RehearsalReasons.own(cluster, it).isPresent());
    return isInDoubt ? "a failover might not succeed" : "no failover would be possible";
  }

  private static LeaderLoss noSuccessor(NodeId leader, String text) {
    return new LeaderLoss(leader, Optional.empty(), 0, begin(leader) + text);
  }

  private static String begin(NodeId leader) {
    return "If %s failed now, ".formatted(leader);
  }

  private static LeaderLoss withSuccessor(
      ExplanationFacts cluster, NodeId leader, MemberStatus successor) {
    var isSynchronous = cluster.set().isPresent(); // a set of one member has no successor
    var bytes = isSynchronous ? 0 : lostBytes(cluster, leader, successor);
    var lost = isSynchronous ? lostDespiteStandbys(cluster, leader) : lost(bytes);
    var promoted =
        successor.toReplay() > Ranking.BACKLOG_BYTES
            ? "promoted after replaying %s of WAL".formatted(amount(successor.toReplay()))
            : "promoted";
    var outcome =
        RehearsalReasons.unverified(cluster, successor)
            .map(it -> "would probably be %s, and %s (%s)".formatted(promoted, lost, it))
            .orElse("would be %s, and %s".formatted(promoted, lost));
    return new LeaderLoss(
        leader,
        Optional.of(successor.node()),
        bytes,
        "%s%s %s".formatted(begin(leader), successor.node(), outcome)
            + Candidate.of(successor).outage().map("; however, "::concat).orElse("")
            + successor
                .warmth()
                .map(it -> "; its cache is %d%% warm".formatted(it.percent()))
                .orElse("")
            + commitDelay(cluster, leader, successor));
  }

  /** A standby streams from the new primary only after it has replayed what it has. */
  private static String commitDelay(
      ExplanationFacts cluster, NodeId leader, MemberStatus successor) {
    return cluster
        .set()
        .filter(set -> set.copies() > 1)
        .flatMap(set ->
            cluster.view().members().values().stream()
                .filter(it ->
                    it.isIn(set)
                        && !it.node().equals(leader)
                        && !it.node().equals(successor.node()))
                .sorted(Comparator.comparingLong(MemberStatus::toReplay))
                .skip(set.copies() - 2L)
                .findFirst())
        .filter(it -> it.toReplay() > Ranking.BACKLOG_BYTES)
        .map(it ->
            "; commits could then wait for %s, which has %s of WAL to replay"
                .formatted(it.node(), amount(it.toReplay())))
        .orElse("");
  }

  /** The leader reports what its server has; the dynamic configuration is known before that. */
  private static String lostDespiteStandbys(ExplanationFacts cluster, NodeId leader) {
    var configured = cluster.view().settings().parameters().get(SynchronousCommit.PARAMETER);
    var isLowered =
        (configured != null && SynchronousCommit.isLowered(configured))
            || cluster.conditions(leader).anyMatch(it -> it.has(ConditionCode.COMMITS_UNPROTECTED));
    if (isLowered) {
      return "recent commits with a lowered synchronous_commit could be lost";
    }
    return cluster.conditions(leader).anyMatch(it -> it.has(ConditionCode.COMMIT_GUARD_MISSING))
        ? "commits that a client has canceled could be lost"
        : "no acknowledged commit would be lost";
  }

  private static String lost(long bytes) {
    if (bytes == Long.MAX_VALUE) {
      return "an unknown amount of WAL would be lost";
    }
    return bytes == 0
        ? "the most recent commits could be lost"
        : "the last %s of WAL would be lost".formatted(amount(bytes));
  }

  /** Rounded up, since it is about a loss. */
  private static String amount(long bytes) {
    var kilobytes = (bytes + KILOBYTE - 1) / KILOBYTE;
    return kilobytes < KILOBYTE ? kilobytes + " kB" : (kilobytes + KILOBYTE - 1) / KILOBYTE + " MB";
  }

  private static long lostBytes(ExplanationFacts cluster, NodeId leader, MemberStatus successor) {
    var history = cluster.record().map(ClusterRecord::history).orElse(List.of());
    return position(successor, successor.newest())
        .flatMap(has ->
            cluster
                .status(leader)
                .flatMap(it -> position(it, end(successor).or(it::newest)))
                .map(all -> WalLoss.bytes(has, all, history)))
        .orElse(Long.MAX_VALUE);
  }

  private static Optional<Position> position(MemberStatus member, Optional<Lsn> end) {
    return member.timeline().flatMap(timeline -> end.map(lsn -> new Position(timeline, lsn)));
  }

  /** The end of the leader's WAL as the standby knew it when it reported its own position. */
  private static Optional<Lsn> end(MemberStatus standby) {
    return standby.leaderEnd().filter(_ -> standby.streams());
  }

  /**
   * Ranks a smaller lag higher. Positions themselves were reported at different times, and are not
   * comparable. With etcd, a member of the synchronous set waits for no member outside it.
   */
  private static Comparator<MemberStatus> byWal(ExplanationFacts cluster) {
    var newest = cluster.most().map(ExplanationFacts.Best::end).orElse(Lsn.ZERO);
    Comparator<MemberStatus> byLag =
        Comparator.comparingLong(
            it -> it.newest().orElse(Lsn.ZERO).bytesBehind(end(it).orElse(newest)));
    var goesFirst = cluster.record().filter(ClusterRecord::usesEtcd).flatMap(ClusterRecord::sync);
    return Comparator.comparing(
            (MemberStatus it) -> goesFirst.filter(set -> set.names(it.node())).isPresent())
        .thenComparing(byLag.reversed());
  }

  private static String why(ExplanationFacts cluster, NodeId leader) {
    return cluster
        .set()
        .filter(it -> it.copies() == 1)
        .map(_ -> "it has no synchronous standby")
        .or(cluster::tooFew)
        .orElseGet(() ->
            cluster.view().allMembers().stream()
                .filter(it -> !it.equals(leader))
                .map(it -> "%s: %s".formatted(it, CandidateReasons.of(cluster, it).because()))
                .collect(Collectors.joining("; ")));
  }
}
