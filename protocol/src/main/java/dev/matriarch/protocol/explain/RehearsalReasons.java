package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.failover.Rehearsal;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the members' rehearsals mean for a failover.
 *
 * <p>While there is a leader, a takeover is promised only after a complete and recent pass. During
 * an outage only the failures that can cause it are named.
 */
final class RehearsalReasons {
  static final String PENDING = "has not rehearsed a failover recently";

  private RehearsalReasons() {}

  /** Why the member itself would not take over, worded to follow its name. */
  static Optional<String> own(ExplanationFacts cluster, MemberStatus member) {
    return member
        .rehearsal()
        .map(it -> cluster.leader().isPresent() ? it : neededNow(cluster, it))
        .flatMap(Rehearsal::failure)
        .or(() -> Optional.of(PENDING).filter(_ -> isRunningUnrehearsed(cluster, member)));
  }

  /** Asynchronous mode fences no standby, and few elections fetch WAL. */
  private static Rehearsal neededNow(ExplanationFacts cluster, Rehearsal all) {
    var fence = all.fenceFailure().filter(_ -> cluster.set().isPresent());
    return new Rehearsal(all.recent(), fence, all.promotionFailure());
  }

  /** Why no candidate would get the fences that an election in synchronous mode needs. */
  static Optional<String> fences(ExplanationFacts cluster) {
    var missed = missed(cluster, _ -> false);
    return Optional.of(missed)
        .filter(it -> !it.isEmpty())
        .map(all ->
            all.stream()
                .map(it -> "%s %s".formatted(it.node(), own(cluster, it).orElse(PENDING)))
                .collect(Collectors.joining("; ", "too few standbys can be fenced: ", "")));
  }

  /** The caveat for a takeover that relies on members that report no rehearsal, as with Patroni. */
  static Optional<String> unverified(ExplanationFacts cluster, MemberStatus successor) {
    Predicate<MemberStatus> silent = it -> it.rehearsal().isEmpty() && it.postgres().isPresent();
    var names =
        Stream.concat(Stream.of(successor), missed(cluster, silent).stream())
            .filter(silent)
            .map(it -> it.node().value())
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    return Optional.of(names)
        .filter(it -> !it.isEmpty())
        .map("not verified: no failover rehearsal is reported by %s"::formatted);
  }

  static boolean isRunningUnrehearsed(ExplanationFacts cluster, MemberStatus member) {
    return ExplanationFacts.runs(member) && isUnrehearsed(cluster, member);
  }

  static boolean isUnrehearsed(ExplanationFacts cluster, MemberStatus member) {
    return cluster.leader().isPresent()
        && member.rehearsal().filter(it -> !it.recent()).isPresent();
  }

  private static Optional<String> fenceFailure(MemberStatus member) {
    return member.rehearsal().flatMap(Rehearsal::fenceFailure);
  }

  /**
   * The members whose fence cannot be relied on, if the election cannot do without them. A stopped
   * server needs no fence to vote, but it has to start to report its WAL position.
   */
  private static List<MemberStatus> missed(
      ExplanationFacts cluster, Predicate<MemberStatus> alsoUnfit) {
    if (cluster.set().isEmpty()) {
      return List.of();
    }
    var set = cluster.set().get();
    var unfit = alsoUnfit.or(it -> fenceFailure(it).isPresent());
    var copies =
        missed(
            cluster.copiesLeft(set), set.readQuorum(), unfit.or(it -> isUnrehearsed(cluster, it)));
    var votes =
        cluster.record().filter(ClusterRecord::hasVoters).map(ClusterRecord::voters).stream()
            .flatMap(voters ->
                missed(
                    cluster.votesLeft(voters),
                    voters.majority(),
                    unfit.or(it -> isRunningUnrehearsed(cluster, it))));
    return Stream.concat(copies, votes)
        .distinct()
        .sorted(Comparator.comparing(MemberStatus::node))
        .toList();
  }

  private static Stream<MemberStatus> missed(
      List<MemberStatus> left, int needed, Predicate<MemberStatus> unfit) {
    return left.stream().filter(unfit.negate()).count() < needed
        ? left.stream().filter(unfit)
        : Stream.empty();
  }
}
