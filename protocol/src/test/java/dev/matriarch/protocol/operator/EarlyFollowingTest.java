package dev.matriarch.protocol.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A leader that is about to switch over to b, and the standbys c and d. */
class EarlyFollowingTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final NodeId D = new NodeId("d");
  private static final long MEGABYTE = 1 << 20;
  private static final Optional<String> STREAMING = Optional.of("streaming");

  @Test
  void withoutASynchronousSetAllThatStreamGoOver() {
    assertThat(standbys(Optional.empty(), streaming(B), streaming(C), streaming(D)))
        .containsExactlyInAnyOrder(C, D);
    assertThat(standbys(Optional.empty(), streaming(B), said(C, Optional.empty(), false)))
        .isEmpty();
  }

  @Test
  void theThirdMemberOfASynchronousSetGoesOver() {
    assertThat(standbys(set(2, A, B, C), streaming(B), streaming(C))).containsExactly(C);
  }

  @Test
  void noStandbyFollowsEarlyIfCommitsWouldWaitForIt() {
    assertThat(standbys(set(3, A, B, C), streaming(B), streaming(C))).isEmpty();
  }

  @Test
  void allMembersOfALargerSetMoveIfAnElectionOmitsOnlyOne() {
    assertThat(standbys(set(2, A, B, C, D), streaming(B), streaming(C), streaming(D)))
        .containsExactlyInAnyOrder(C, D);
    assertThat(standbys(set(3, A, B, C, D), streaming(B), streaming(C), streaming(D))).isEmpty();
  }

  /** It could have more WAL than the successor, and an election would not have to fence it. */
  @Test
  void aStandbyOutsideTheSetStays() {
    assertThat(standbys(set(2, A, B), streaming(B), streaming(C))).isEmpty();
    assertThat(standbys(set(2, A, B, C), streaming(B), streaming(C), streaming(D)))
        .containsExactly(C);
  }

  @Test
  void noCommitWaitsForAStandbyBehindOneThatDoesNotCount() {
    assertThat(standbys(set(2, A, C), streaming(B), streaming(C))).isEmpty();
  }

  @Test
  void theSuccessorIsTheMemberThatTheLeaderNames() {
    var leader = Optional.of(said(A, Optional.of(new EarlyFollowers(B, Set.of(C))), true));
    assertThat(EarlyFollowing.isSuccessor(B, leader)).isTrue();
    assertThat(EarlyFollowing.isSuccessor(C, leader)).isFalse();
  }

  @Test
  void theSuccessorIsCloseIfAllCommitsWaitForItAndItLacksLittle() {
    var gone = Optional.of(new EarlyFollowers(B, Set.of(C)));
    assertThat(isClose(set(2, A, B, C), gone, MEGABYTE)).isTrue();
    assertThat(isClose(set(2, A, B, C), gone, MEGABYTE + 1)).isFalse();
    assertThat(isClose(set(2, A, B, C), Optional.empty(), 0)).as("c may have more").isFalse();
    assertThat(isClose(set(2, A, B, C, D), gone, 0)).as("d may have more").isFalse();
    assertThat(isClose(set(2, A, B, C, D), Optional.of(new EarlyFollowers(B, Set.of(C, D))), 0))
        .isTrue();
    assertThat(isClose(set(2, A, B), Optional.empty(), 0)).isTrue();
    assertThat(isClose(set(2, A, C), Optional.empty(), 0)).isFalse();
    assertThat(isClose(Optional.empty(), Optional.empty(), 0)).as("nobody waits").isFalse();
  }

  /**
   * Whether the successor b is close enough to the leader a when it lags by {@code lacking} bytes.
   */
  private static boolean isClose(
      Optional<SyncSet> sync, Optional<EarlyFollowers> gone, long lacking) {
    var written = new Lsn(1L << 30);
    var view =
        new SwitchoverView(
            A,
            true,
            Optional.of(written),
            new TreeMap<>(members(streaming(B))),
            Map.of(B, new Lsn(written.bytes() - lacking)),
            sync,
            SyncMode.QUORUM,
            0,
            Optional.empty(),
            true,
            PrimaryDuties.NONE,
            Set.of(),
            Optional.empty());
    return EarlyFollowing.isClose(B, gone, view);
  }

  private static Set<NodeId> standbys(Optional<SyncSet> sync, MemberStatus... members) {
    return EarlyFollowing.of(B, List.of(members), sync)
        .map(EarlyFollowers::standbys)
        .orElse(Set.of());
  }

  private static Optional<SyncSet> set(int copies, NodeId... members) {
    var all = Stream.of(members).map(it -> new Incarnation(it, 1)).collect(Collectors.toSet());
    return Optional.of(new SyncSet(all, copies));
  }

  private static Map<NodeId, MemberStatus> members(MemberStatus one) {
    return Map.of(one.node(), one);
  }

  private static MemberStatus streaming(NodeId node) {
    return StatusBuilder.standby(node, 1).replication(STREAMING).build();
  }

  private static MemberStatus said(NodeId node, Optional<EarlyFollowers> followers, boolean ready) {
    return StatusBuilder.standby(node, 1).ready(ready).earlyFollowers(followers).build();
  }
}
