package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.SuccessorRules;
import dev.matriarch.protocol.timeline.WalLoss;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What would come of it if the leader were lost now, by what one node has heard: a forecast, since
 * candidates judge by what is promised to them then.
 *
 * @param successor who would lead; empty: nobody
 * @param atRiskBytes WAL that {@code successor} is known to lack, and nobody would have; {@link
 *     Long#MAX_VALUE}: nobody knows how much. 0 where no acknowledged commit would be lost
 * @param text one sentence without a dot
 */
public record LeaderLoss(NodeId leader, Optional<NodeId> successor, long atRiskBytes, String text) {
  private static final long KILOBYTE = 1024;

  /**
   * The forecast for {@code view}; empty: nobody leads.
   *
   * @param now on the host's clock since boot
   */
  public static Optional<LeaderLoss> of(NodeView view, Limits limits, Duration now) {
    var scene = ExplanationFacts.of(view, limits, now);
    return scene.leader().map(it -> of(scene, it));
  }

  private static LeaderLoss of(ExplanationFacts scene, NodeId leader) {
    if (scene.view().pause()) {
      return nobody(leader, "there would be no automatic failover: the cluster is paused");
    }
    if (scene.view().everybody().size() == 1) {
      return nobody(leader, "no failover would be possible: it is the only member");
    }
    if (scene.storeFailure().isPresent()) {
      return nobody(leader, "a failover might not succeed: etcd is unreachable or rejects writes");
    }
    var able =
        scene.view().members().values().stream()
            .filter(it -> scene.leads(it.node()) || CandidateReasons.of(scene, it.node()).holds())
            .toList();
    return SuccessorRules.best(leader, able, _ -> true, byWal(scene))
        .flatMap(scene::status)
        .map(it -> somebody(scene, leader, it))
        .orElseGet(() -> nobody(leader, prospect(scene, leader) + ": " + why(scene, leader)));
  }

  /** An election ignores rehearsals, so a standby that has not passed one might still succeed. */
  private static String prospect(ExplanationFacts scene, NodeId leader) {
    var isInDoubt =
        scene.tooFewReachable().isEmpty()
            && scene.set().filter(it -> it.copies() == 1).isEmpty()
            && scene.view().members().values().stream()
                .filter(it -> !it.node().equals(leader))
                .anyMatch(it -> RehearsalReasons.own(scene, it).isPresent());
    return isInDoubt ? "a failover might not succeed" : "no failover would be possible";
  }

  private static LeaderLoss nobody(NodeId leader, String text) {
    return new LeaderLoss(leader, Optional.empty(), 0, begin(leader) + text);
  }

  private static String begin(NodeId leader) {
    return "If %s failed now, ".formatted(leader);
  }

  private static LeaderLoss somebody(
      ExplanationFacts scene, NodeId leader, MemberStatus successor) {
    var isSafe = scene.set().isPresent(); // of one member alone nobody could take over
    var bytes = isSafe ? 0 : lostBytes(scene, leader, successor);
    var lost = isSafe ? "no acknowledged commit would be lost" : lost(bytes);
    var outcome =
        RehearsalReasons.unverified(scene, successor)
            .map(it -> "would probably be promoted, and %s (%s)".formatted(lost, it))
            .orElse("would be promoted, and " + lost);
    return new LeaderLoss(
        leader,
        Optional.of(successor.node()),
        bytes,
        "%s%s %s".formatted(begin(leader), successor.node(), outcome));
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

  private static long lostBytes(ExplanationFacts scene, NodeId leader, MemberStatus successor) {
    var history = scene.record().map(ClusterRecord::history).orElse(List.of());
    return position(successor, successor.newest())
        .flatMap(has ->
            scene
                .status(leader)
                .flatMap(it -> position(it, end(successor).or(it::newest)))
                .map(all -> WalLoss.bytes(has, all, history)))
        .orElse(Long.MAX_VALUE);
  }

  private static Optional<Position> position(MemberStatus member, Optional<Lsn> end) {
    return member.timeline().flatMap(timeline -> end.map(lsn -> new Position(timeline, lsn)));
  }

  /** The end of the leader's WAL as the standby knew it when it told how much it has itself. */
  private static Optional<Lsn> end(MemberStatus standby) {
    return standby.leaderEnd().filter(_ -> standby.streams());
  }

  /** The less a member lacks the greater; what members told at different times is not compared. */
  private static Comparator<MemberStatus> byWal(ExplanationFacts scene) {
    var newest = scene.most().map(ExplanationFacts.Best::end).orElse(Lsn.ZERO);
    Comparator<MemberStatus> byLag =
        Comparator.comparingLong(
            it -> it.newest().orElse(Lsn.ZERO).bytesBehind(end(it).orElse(newest)));
    return byLag.reversed();
  }

  private static String why(ExplanationFacts scene, NodeId leader) {
    return scene
        .set()
        .filter(it -> it.copies() == 1)
        .map(_ -> "it has no synchronous standby")
        .or(scene::tooFew)
        .orElseGet(() ->
            scene.view().everybody().stream()
                .filter(it -> !it.equals(leader))
                .map(it -> "%s: %s".formatted(it, CandidateReasons.of(scene, it).because()))
                .collect(Collectors.joining("; ")));
  }
}
