package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of the cluster from which explanations are derived.
 *
 * @param leader the known leader; empty if that is this node and its lease has expired
 */
record ExplanationFacts(
    NodeView view, Explanation.Limits limits, Duration now, Optional<NodeId> leader) {

  /** A member and how much WAL it holds. */
  record Best(NodeId node, Lsn end) {}

  static ExplanationFacts of(NodeView view, Explanation.Limits limits, Duration now) {
    var holds = view.holdsLease() && now.compareTo(view.leaseUntil()) < 0;
    var leader = view.leader().filter(it -> !it.equals(view.self().node()) || holds);
    return new ExplanationFacts(view, limits, now, leader);
  }

  boolean leads(NodeId node) {
    return leader.equals(Optional.of(node));
  }

  boolean isSelf(NodeId node) {
    return view.self().node().equals(node);
  }

  Optional<MemberStatus> status(NodeId node) {
    return view.statusIfReachable(node);
  }

  /**
   * Empty also for a leader whose status is overdue. The others follow a frozen leader for as long
   * as its host accepts connections, so its last status does not prove that it is healthy.
   */
  Optional<MemberStatus> currentStatus(NodeId node) {
    return status(node).filter(_ -> !view.unreachable().containsKey(node));
  }

  /** What a member reports about itself. */
  Stream<Condition> conditions(NodeId node) {
    return status(node).flatMap(MemberStatus::conditions).stream().flatMap(List::stream);
  }

  /** Why the member's agent does not start or stop PostgreSQL. */
  Optional<String> unmanaged(MemberStatus status) {
    return view.pause()
        ? Optional.of(view.mode().isStopped() ? "the cluster is stopped" : "the cluster is paused")
        : Optional.of("the member is in maintenance mode")
            .filter(_ -> view.settings().maintenance().contains(status.node()));
  }

  Optional<ClusterRecord> record() {
    return view.record();
  }

  Optional<SyncSet> set() {
    return record().flatMap(ClusterRecord::sync);
  }

  Ranking ranking() {
    return Ranking.of(record(), limits.synchronous().mode(), view.members().values());
  }

  /** The configured policy, with the sites as the leader sees them. */
  SyncPolicy policy() {
    var policy = limits.synchronous();
    return leader
        .map(it -> policy.with(policy.placement().around(it, SiteReasons.sites(view))))
        .orElse(policy);
  }

  /** Why this node's calls to etcd fail. */
  Optional<String> storeFailure() {
    return view.store().flatMap(EtcdReport::failure);
  }

  /** Why this node could not take the leader key in etcd now. */
  Optional<String> storeObstacle() {
    return storeFailure()
        .or(() -> view.store().filter(_ -> leader.isEmpty()).flatMap(EtcdReport::waiting));
  }

  /** Why no candidate could be elected: too few members are reachable, or can be fenced. */
  Optional<String> tooFew() {
    return tooFewReachable().or(() -> RehearsalReasons.fences(this));
  }

  /** Why too few members would be reachable for an election without the current leader. */
  Optional<String> tooFewReachable() {
    return record()
        .filter(ClusterRecord::hasVoters)
        .flatMap(it ->
            tooFewVotes(it.voters())
                .or(() -> it.outgoing().flatMap(this::tooFewPreviousVotes))
                .or(() -> it.sync().flatMap(this::tooFewCopies))
                .or(this::missingWal));
  }

  /** The leader's word, or without a leader that of any member. */
  private Optional<String> missingWal() {
    var left = view.members().values().stream().filter(it -> isLeft(it.node())).toList();
    return leader
        .map(it -> status(it).stream())
        .orElseGet(left::stream)
        .flatMap(it -> it.ability().flatMap(Ability::confirmed).stream())
        .max(Comparator.naturalOrder())
        .filter(confirmed -> left.stream().noneMatch(it -> reaches(it, confirmed)))
        .map(it ->
            "commits were confirmed up to %s on timeline %d, and no %s is known to have them"
                .formatted(
                    it.lsn(), it.timeline(), leader.isEmpty() ? "reachable member" : "standby"));
  }

  private static boolean reaches(MemberStatus member, Position position) {
    return member
        .timeline()
        .flatMap(timeline -> member.newest().map(it -> new Position(timeline, it)))
        .filter(it -> it.compareTo(position) >= 0)
        .isPresent();
  }

  /** The reachable voters other than the leader. */
  List<MemberStatus> votesLeft(VoterSet voters) {
    return voters.stores().keySet().stream()
        .filter(this::isLeft)
        .flatMap(it -> status(it).stream())
        .filter(it -> !view.lacksVote(it))
        .toList();
  }

  /** The reachable members of the synchronous set other than the leader. */
  List<MemberStatus> copiesLeft(SyncSet set) {
    return set.members().stream()
        .filter(this::isLeft)
        .flatMap(it -> status(it.node()).stream())
        .toList();
  }

  private Optional<String> tooFewVotes(VoterSet voters) {
    var votes = votesLeft(voters).size();
    return votes >= voters.majority()
        ? Optional.empty()
        : Optional.of(
            "no quorum%s (%d of %d members reachable, %d required)"
                .formatted(withoutLeader(), votes, voters.stores().size(), voters.majority()));
  }

  /** During a member change, an election needs a majority of the previous voters too. */
  private Optional<String> tooFewPreviousVotes(VoterSet previous) {
    var current = record().orElseThrow().voters().stores();
    var votes =
        previous.stores().entrySet().stream()
            .filter(it -> isLeft(it.getKey()) && status(it.getKey()).isPresent())
            // A replaced member has a new voter state file, which is not a previous voter.
            .filter(it -> current.getOrDefault(it.getKey(), it.getValue()).equals(it.getValue()))
            .count();
    return votes >= previous.majority()
        ? Optional.empty()
        : Optional.of(
            "no quorum%s among the voters before an unfinished member change (%d of %d reachable, %d required)"
                .formatted(withoutLeader(), votes, previous.stores().size(), previous.majority()));
  }

  private Optional<String> tooFewCopies(SyncSet set) {
    var copies = copiesLeft(set).size();
    return copies >= set.readQuorum()
        ? Optional.empty()
        : Optional.of(
            "too few members of the synchronous set {%s}%s (%d reachable, %d required)"
                .formatted(names(set.members()), withoutLeader(), copies, set.readQuorum()));
  }

  private boolean isLeft(NodeId node) {
    return !leads(node) && status(node).isPresent();
  }

  /** A data directory that was replaced does not count: it did not acknowledge the commits. */
  private boolean isLeft(Incarnation member) {
    return isLeft(member.node())
        && status(member.node())
            .flatMap(MemberStatus::incarnation)
            .equals(Optional.of(member.number()));
  }

  private String withoutLeader() {
    return leader.map(it -> " without " + it).orElse("");
  }

  /**
   * The end of the leader's WAL. Without a leader, the highest position that the lost leader or a
   * reachable member has reported.
   */
  Optional<Best> most() {
    var ofLeader =
        leader
            .flatMap(this::status)
            .flatMap(it -> it.newest().map(end -> new Best(it.node(), end)));
    return ofLeader.or(() ->
        Stream.concat(
                lost().stream(),
                view.members().values().stream()
                    .flatMap(it -> it.newest().map(end -> new Best(it.node(), end)).stream()))
            .max(Comparator.comparing(Best::end)));
  }

  /** The last position of the lost leader, unless it is from an earlier timeline. */
  private Optional<Best> lost() {
    return record()
        .flatMap(record ->
            view.lastLeaderPosition()
                .filter(it -> it.timeline() == record.timeline())
                .flatMap(it -> record.elected().map(node -> new Best(node, it.lsn()))));
  }

  static boolean runs(MemberStatus status) {
    return status.state() == PgState.RUNNING;
  }

  static boolean isPrimary(MemberStatus status) {
    return runs(status) && status.role() == PgRole.PRIMARY;
  }

  /** Whether it runs as a leader should: as primary, or in a standby cluster as standby leader. */
  static boolean serves(MemberStatus status) {
    return runs(status) && status.role().leads();
  }

  static boolean streams(MemberStatus status) {
    return runs(status) && (status.streams() || OlderPatroni.omitsReplicationState(status));
  }

  static String names(Collection<Incarnation> members) {
    return members.stream()
        .map(it -> it.node().value())
        .distinct()
        .sorted()
        .collect(Collectors.joining(", "));
  }
}
