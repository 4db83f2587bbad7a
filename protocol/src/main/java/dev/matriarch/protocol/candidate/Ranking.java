package dev.matriarch.protocol.candidate;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Compares the candidates of a cluster.
 *
 * <p>For example, b has the most WAL but fails all logins, c has 100 MB to replay, and d has
 * neither problem. Both c and d are preferred to b, and d to c. So d is the {@linkplain #best
 * best}, and the other two let it campaign first. Whoever campaigns must still prove its WAL.
 *
 * @param getsMissingWal whether a winner receives the WAL that it lacks before its promotion
 * @param needsMembership whether only a member of the synchronous set can win
 */
public record Ranking(Optional<SyncSet> sync, boolean getsMissingWal, boolean needsMembership) {

  /** Less WAL is usually replayed in the time that a fetch takes. */
  public static final long BACKLOG_BYTES = 8L << 20;

  /** Orders members by their reported WAL position, which may be a second old. */
  public static final Comparator<MemberStatus> BY_REPORTED_POSITION =
      Comparator.comparing(it -> it.newest().orElse(Lsn.ZERO));

  /** For an election after the loss of the leader. */
  public static Ranking of(
      Optional<ClusterRecord> record, SyncMode mode, Collection<MemberStatus> members) {
    var sync = record.flatMap(ClusterRecord::sync);
    var fetchesWal = record.filter(ClusterRecord::fetchesWal).isPresent();
    return new Ranking(
        sync,
        sync.isPresent() && fetchesWal,
        sync.isPresent()
            && !fetchesWal
            && mode == SyncMode.PRIORITY
            && !onlyProvidesWal(record.orElseThrow(), members));
  }

  /**
   * Whether the synchronous standbys are reachable but barred, so that another member fetches their
   * WAL and wins. Patroni does neither.
   */
  private static boolean onlyProvidesWal(ClusterRecord record, Collection<MemberStatus> members) {
    var listed =
        members.stream()
            .filter(it -> record.sync().orElseThrow().names(it.node()))
            .filter(it -> !record.elected().equals(Optional.of(it.node())))
            .toList();
    return members.stream().allMatch(MemberStatus::runsMatriarch)
        && !listed.isEmpty()
        && listed.stream().noneMatch(it -> Candidate.of(it).isEligibleOnceMeasured());
  }

  /** For a switchover, whose leader sends all of its WAL first, and chooses the winner itself. */
  public static Ranking forSwitchover(Optional<SyncSet> sync) {
    return new Ranking(sync, true, false);
  }

  /** Whether the synchronous set lets this member win. */
  public boolean admits(MemberStatus member) {
    return !needsMembership || sync.filter(it -> it.names(member.node())).isPresent();
  }

  /**
   * Chooses among the eligible members to which no other is preferred. The one with the most WAL is
   * the best; ties go to the leader's site, then the higher priority, then the first name.
   *
   * @param members may include the leader, which is never chosen
   * @param suits what the caller requires in addition
   * @param byWal ranks a member with more WAL higher, by the caller's freshest knowledge
   */
  public Optional<NodeId> best(
      NodeId leader,
      Collection<MemberStatus> members,
      Predicate<Candidate> suits,
      Comparator<MemberStatus> byWal) {
    return best(leader, siteOf(leader, members), members, suits, byWal);
  }

  /** The same, for a caller that has the leader's site but not its status. */
  public Optional<NodeId> best(
      NodeId leader,
      Optional<String> site,
      Collection<MemberStatus> members,
      Predicate<Candidate> suits,
      Comparator<MemberStatus> byWal) {
    var candidates =
        members.stream()
            .filter(it -> !it.node().equals(leader) && admits(it))
            .map(Candidate::of)
            .filter(it -> it.isEligible() && suits.test(it))
            .toList();
    return candidates.stream()
        .filter(it -> candidates.stream().allMatch(other -> preference(other, it).isEmpty()))
        .map(Candidate::status)
        .max(
            byWal
                .thenComparing(isOn(site)::test)
                .thenComparingInt(it -> it.tags().failoverPriority())
                .thenComparing(MemberStatus::node, Comparator.reverseOrder()))
        .map(MemberStatus::node);
  }

  /**
   * The successor of a leader that shuts down. It sends all WAL to every standby first, so what
   * they last reported counts less than the operator's choice: the synchronous standbys, then the
   * site and priority of those that still get that WAL.
   *
   * @param streamed who streamed when the stop began: standbys report its end at different times
   */
  public Optional<NodeId> atShutdown(
      NodeId leader, Collection<MemberStatus> members, Set<NodeId> streamed) {
    Predicate<MemberStatus> getsWal =
        it -> streamed.contains(it.node()) && !Access.fails(it, leader);
    return new Ranking(sync, true, needsMembership)
        .best(
            leader,
            members,
            it -> it.status().streams() || streamed.contains(it.node()),
            Comparator.comparing((MemberStatus it) -> sync.filter(it::isIn).isPresent())
                .thenComparing(getsWal.and(isOn(siteOf(leader, members)))::test)
                .thenComparingInt(it -> getsWal.test(it) ? it.tags().failoverPriority() : 0)
                .thenComparing(BY_REPORTED_POSITION));
  }

  private static Optional<String> siteOf(NodeId leader, Collection<MemberStatus> members) {
    return members.stream()
        .filter(it -> it.node().equals(leader))
        .findAny()
        .flatMap(it -> it.tags().site());
  }

  private static Predicate<MemberStatus> isOn(Optional<String> site) {
    return it -> site.isPresent() && it.tags().site().equals(site);
  }

  /**
   * Why {@code one} goes before {@code other}; empty if it does not. The first difference decides.
   * The relation has no cycle, so some candidate always remains to which no other is preferred.
   */
  public Optional<Preference> preference(Candidate one, Candidate other) {
    for (var preference : Preference.values()) {
      if (fallsShort(preference, one, other)) {
        return Optional.empty();
      }
      if (fallsShort(preference, other, one)) {
        return Optional.of(preference);
      }
    }
    return Optional.empty();
  }

  /** With different logical slots, each of the two falls short of the other. */
  private boolean fallsShort(Preference preference, Candidate one, Candidate other) {
    var duties = one.status().duties();
    var otherDuties = other.status().duties();
    return switch (preference) {
      case ACCEPTS_CLIENTS -> one.outage().isPresent() && other.outage().isEmpty();
      case NO_RECENT_FAILURE -> one.hasFailedRecently() && !other.hasFailedRecently();
      case LOGICAL_SLOTS -> !one.observed().readySlots().containsAll(other.observed().readySlots());
      case VIRTUAL_IP ->
          duties.addressFailure().isPresent() && otherDuties.addressFailure().isEmpty();
      case SOFTWARE ->
          duties.missingSoftware().isPresent() && otherDuties.missingSoftware().isEmpty();
      case ARCHIVE -> duties.archiveFailure().isPresent() && otherDuties.archiveFailure().isEmpty();
      case REPLAY -> overtakes(other.observed(), one.observed());
    };
  }

  /**
   * Whether {@code fast} would accept writes clearly sooner, without giving up a commit. Patroni
   * does not report whether it could be promoted.
   */
  private boolean overtakes(MemberStatus fast, MemberStatus slow) {
    if (slow.toReplay() <= BACKLOG_BYTES || !fast.timeline().equals(slow.timeline())) {

      return false;
    }
    var missing = fast.newest().orElse(Lsn.ZERO).bytesBehind(slow.received().orElseThrow());
    var lead = slow.replayed().orElseThrow().bytesBehind(fast.replayed().orElse(Lsn.ZERO));
    var winsAsItIs =
        missing == 0 && fast.ability().isPresent() && sync.map(fast::isIn).orElse(true);
    return lead - missing > BACKLOG_BYTES && (getsMissingWal || winsAsItIs);
  }
}
