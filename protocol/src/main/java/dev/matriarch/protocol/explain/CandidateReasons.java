package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.candidate.Bar;
import dev.matriarch.protocol.candidate.Candidate;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Why a member could be elected, or could not. */
final class CandidateReasons {
  private CandidateReasons() {}

  static Verdict of(ExplanationFacts cluster, NodeId node) {
    if (cluster.leads(node)) {
      return Verdict.no("it is already the leader");
    }
    var heard = cluster.status(node);
    if (heard.isEmpty()) {
      return Verdict.no("its agent is unreachable");
    }
    var status = heard.get();
    var bars = Candidate.of(status).bars();
    if (bars.contains(new Bar.Witness())) {
      return Verdict.no(bars.getFirst().text());
    }
    var obstacles = new ArrayList<>(bars.stream().map(Bar::text).toList());
    data(cluster, status)
        .ifPresent(it -> {
          obstacles.removeIf(it::startsWith); // the same reason, with less detail
          obstacles.add(it);
        });
    lag(cluster, status).ifPresent(obstacles::add);
    divergence(cluster, status).ifPresent(obstacles::add);
    cluster.storeObstacle().filter(_ -> cluster.isSelf(node)).ifPresent(obstacles::add);
    onlyCopyElsewhere(cluster, node)
        .or(() -> outsideSet(cluster, status))
        .or(cluster::tooFewReachable)
        .ifPresent(obstacles::add);
    RehearsalReasons.own(cluster, status)
        .map(it -> "it " + it)
        .or(() -> RehearsalReasons.fences(cluster))
        .ifPresent(obstacles::add);
    if (obstacles.isEmpty() && RehearsalReasons.isUnrehearsed(cluster, status)) {
      obstacles.add("it " + RehearsalReasons.PENDING); // it has no data yet
    }
    return obstacles.isEmpty()
        ? Verdict.yes(withReportedProblems(cluster, facts(cluster, status), status))
        : Verdict.no(withReportedProblems(cluster, obstacles, status));
  }

  /** Joins the reasons, and appends the clone, rewind or problem that the member reports. */
  private static String withReportedProblems(
      ExplanationFacts cluster, List<String> reasons, MemberStatus status) {
    return Stream.of(
            reasons.stream(),
            Candidate.of(status).faults().stream()
                .map("%s, so a failover prefers other candidates"::formatted),
            status.rebuilding().stream()
                .map(it -> "%s from %s: %s".formatted(it.state(), it.origin(), it.because())),
            status.trouble().stream(),
            status.duties().failures().stream().map("it "::concat),
            OlderPatroni.risk(cluster, status).stream()
                .map(it ->
                    "%s, so its promotion can lose acknowledged commits. %s"
                        .formatted(it, OlderPatroni.ADVICE)))
        .flatMap(it -> it)
        .collect(Collectors.joining("; "));
  }

  private static Optional<String> data(ExplanationFacts cluster, MemberStatus status) {
    var expected = cluster.record().flatMap(ClusterRecord::systemIdentifier);
    if (expected.isEmpty()) {
      return Optional.empty(); // bootstrap is possible with or without data
    }
    if (status.role() == PgRole.UNINITIALIZED) {
      return Optional.of("its data directory is empty");
    }
    if (status.systemIdentifier().filter(it -> !it.equals(expected.get())).isPresent()) {
      return Optional.of(
          "its data directory belongs to another cluster (system identifier %s, expected %s)"
              .formatted(status.systemIdentifier().orElseThrow(), expected.get()));
    }
    if (status.newest().isEmpty()) {
      return Optional.of(
          "its WAL position is unknown (PostgreSQL state: %s)".formatted(status.state().text()));
    }
    var newest = cluster.record().map(ClusterRecord::timeline).orElse(0);
    return status
        .timeline()
        .filter(it -> it > newest && cluster.set().isEmpty())
        .map(it -> "it is on timeline %d, which no elected leader created".formatted(it));
  }

  /**
   * The lag limit does not apply in synchronous mode, where the election compares WAL positions.
   */
  private static Optional<String> lag(ExplanationFacts cluster, MemberStatus status) {
    var limit = cluster.limits().lagOnFailoverMaxBytes();
    return cluster.set().isPresent()
        ? Optional.empty()
        : behind(cluster, status)
            .filter(it -> it.bytes() > limit)
            .map(it ->
                "it is %d bytes behind %s; maximum_lag_on_failover is %d"
                    .formatted(it.bytes(), it.than(), limit));
  }

  /** Missing WAL can be fetched in an election, but WAL past a fork needs a rewind. */
  private static Optional<String> divergence(ExplanationFacts cluster, MemberStatus status) {
    var own = status.timeline().flatMap(on -> status.replayed().map(it -> new Position(on, it)));
    return cluster
        .record()
        .filter(record ->
            own.filter(end ->
                    WalLoss.fork(end.timeline(), record.timeline(), record.history())
                        .filter(fork -> fork.compareTo(end.lsn()) < 0)
                        .isPresent())
                .isPresent())
        .flatMap(record ->
            record.sync().stream()
                .flatMap(it -> cluster.copiesLeft(it).stream())
                .filter(it -> it.runsOn(record.timeline()))
                .findFirst())
        .map(it ->
            "its WAL has diverged from that of %s, and it has not been rewound yet"
                .formatted(it.node()));
  }

  private record Behind(long bytes, NodeId than) {}

  private static Optional<Behind> behind(ExplanationFacts cluster, MemberStatus status) {
    return status
        .newest()
        .flatMap(own ->
            cluster
                .most()
                .filter(it -> !it.node().equals(status.node()))
                .map(it -> new Behind(own.bytesBehind(it.end()), it.node())));
  }

  /** A primary without a synchronous standby may have the only copy of acknowledged commits. */
  private static Optional<String> onlyCopyElsewhere(ExplanationFacts cluster, NodeId node) {
    return cluster
        .set()
        .filter(it -> it.copies() == 1)
        .filter(it -> !it.names(node))
        .map(it ->
            "%s has no synchronous standby, so no other member can be elected without it"
                .formatted(ExplanationFacts.names(it.members())));
  }

  private static Optional<String> outsideSet(ExplanationFacts cluster, MemberStatus status) {
    return cluster.ranking().admits(status)
        ? Optional.empty()
        : Optional.of(
            "it is not a synchronous standby, and with etcd in synchronous_mode on those go first");
  }

  private static List<String> facts(ExplanationFacts cluster, MemberStatus status) {
    var facts = new ArrayList<String>();
    behind(cluster, status)
        .map(it ->
            it.bytes() == 0
                ? "no replication lag behind %s".formatted(it.than())
                : "%d bytes behind %s".formatted(it.bytes(), it.than()))
        .or(() -> status.newest().map(_ -> "no member is known to have more WAL"))
        .or(() -> Optional.of("it can bootstrap the cluster"))
        .ifPresent(facts::add);
    facts.add("failover priority %d".formatted(status.tags().failoverPriority()));
    cluster.set().map(it -> membership(it, status)).ifPresent(facts::add);
    status
        .ability()
        .flatMap(Ability::fencedFor)
        .map("fenced for ballot %s: it receives no WAL until the new leader is running"::formatted)
        .ifPresent(facts::add);
    RehearsalReasons.unverified(cluster, status).ifPresent(facts::add);
    if (cluster.record().isEmpty() || cluster.view().lacksVote(status)) {
      facts.add("it cannot vote yet: its voter state file is not registered in the cluster record");
    }
    return facts;
  }

  private static String membership(SyncSet set, MemberStatus status) {
    var quorum =
        "an election requires %d of the synchronous set {%s}"
            .formatted(set.readQuorum(), ExplanationFacts.names(set.members()));
    var outside = !set.names(status.node());
    return outside
        ? quorum + ", none of them with more WAL than this member, which is not in the set"
        : quorum;
  }
}
