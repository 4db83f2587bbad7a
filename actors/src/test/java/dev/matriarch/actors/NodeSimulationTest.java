package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.SimulatedServer.Disk;
import dev.matriarch.actors.SimulatedServer.State;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What a node does about its PostgreSQL, decision after decision: what chaos has found on real
 * processes, and walks through whatever may happen to a server and its disk.
 */
@Tag("simulation")
class NodeSimulationTest {
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);

  /** Slots are looked at every two seconds. */
  private static final Duration SOON = Duration.ofSeconds(3);

  /** With the time to start that a crashed primary gets in synchronous mode. */
  private static final Map<String, Object> STAYS_ON_A_FULL_DISK =
      Map.of("on_disk_full", "stay", "primary_start_timeout", 3);

  private static final Map<String, Object> SYNCHRONOUS =
      Map.of("synchronous_mode", true, "disk_full_leads_at_least", 10);

  @Test
  void aStandbyThatHasDivergedIsRewoundThoughItIsSeenToReceiveAtEachVainTry() {
    for (var slow : List.of(false, true)) {
      var node = new SimulatedNode(Map.of());
      node.follows();
      node.until(SimulatedNode::serves);
      node.server.diverged = true;
      node.server.slow = slow;
      node.follows();
      assertThat(node.until(SimulatedNode::serves)).isLessThan(seconds(10));
    }
  }

  @Test
  void aLeaderThatIsToStayOnAFullDiskServesSoonWheneverThereIsRoom() {
    for (var millis = 60_000; millis < 70_000; millis += 100) {
      var node = new SimulatedNode(STAYS_ON_A_FULL_DISK);
      node.runs(seconds(1));
      node.server.disk = Disk.FULL;
      node.runs(Duration.ofMillis(millis));
      node.server.disk = Disk.ROOMY;
      assertThat(node.until(SimulatedNode::serves)).isLessThan(seconds(6));
      assertThat(node.isLeader()).as("room after %d ms", millis).isTrue();
    }
  }

  @Test
  void aServerThatWaitsForItsClientsToGoIsHandedOver() {
    var node = new SimulatedNode(Map.of());
    node.server.ending = true;
    assertThat(node.until(it -> !it.isLeader()))
        .isBetween(COMMIT_TIMEOUT, COMMIT_TIMEOUT.plusSeconds(2));
    assertThat(node.server.state).isEqualTo(State.STOPPED);
  }

  @Test
  void aLeaderWhoseHandOverWaitsForASubscriberMayTakeTheLeaseBack() {
    var node = new SimulatedNode(SYNCHRONOUS);
    node.runs(seconds(1));
    node.server.drainsSlowly = true;
    node.handsOver();
    assertThat(node.until(it -> !it.isLeader())).isGreaterThan(seconds(4));
    assertThat(node.mayLead()).isTrue();
  }

  @Test
  void aNewLeaderWhoseDiskIsFullHandsOverThoughNobodyWasSeenToStreamFromIt() {
    var node = new SimulatedNode(SYNCHRONOUS);
    node.leadsUnseen();
    node.server.disk = Disk.FULL;
    assertThat(node.until(it -> !it.isLeader())).isBetween(seconds(10), seconds(12));
  }

  @Test
  void aLeaderDoesNotWaitForKilledProcessesThatAHangingDiskHolds() {
    var node = new SimulatedNode(Map.of());
    node.runs(seconds(30));
    node.server.disk = Disk.HANGING;
    assertThat(node.until(it -> !it.isLeader())).isLessThan(COMMIT_TIMEOUT.plusSeconds(2));
    assertThat(node.server.state).isEqualTo(State.HELD);
  }

  /** The simulated server refuses to be cloned. */
  @Test
  void aFormerLeaderKeepsItsDataThoughTheirDiskIsFullForLong() {
    var node = new SimulatedNode(Map.of());
    node.server.crash();
    node.server.disk = Disk.FULL;
    node.follows();
    node.runs(seconds(60));
    node.server.disk = Disk.ROOMY;
    assertThat(node.until(SimulatedNode::serves)).isLessThan(seconds(10));
  }

  /** Nobody ever streams by its slot, which would hold all WAL until the disk is full. */
  @Test
  void noWalIsHeldForAWitnessOnceItHasBeenHeard() {
    var node = new SimulatedNode(Map.of());
    for (var life = 0; life < 2; life++) {
      node.runs(seconds(60));
      assertThat(node.holds("w")).as("it may have PostgreSQL").isGreaterThan(seconds(50));
      node.hearsWitness();
      assertThat(node.until(it -> it.holds("w").isZero())).isLessThan(SOON);
      for (var silent : List.of(false, true)) {
        if (silent) {
          node.loses(SimulatedNode.WITNESS);
        }
        holdsNoWal(node, "w");
        node.handsOver();
        node.until(it -> !it.isLeader());
        holdsNoWal(node, "w");
        node.leads();
        holdsNoWal(node, "w");
      }
      node.restartsAgent();
    }
  }

  @Test
  void aStandbyHoldsNoWalForOthers() {
    var node = new SimulatedNode(Map.of());
    node.runs(seconds(60));
    node.follows();
    node.until(SimulatedNode::serves);
    assertThat(node.until(it -> it.server.slots.held().isEmpty())).isLessThan(SOON);
    holdsNoWal(node, "b");
    holdsNoWal(node, "w");
  }

  @Test
  void theWalThatAMemberWithPostgresNeedsIsHeldWhileItIsAway() {
    var node = new SimulatedNode(Map.of("member_slots_ttl", 60));
    node.runs(seconds(5));
    assertThat(node.holds("b")).isZero();
    node.loses(SimulatedNode.OTHER);
    node.runs(seconds(20));
    node.restartsAgent();
    node.runs(seconds(35));
    assertThat(node.holds("b")).isEqualTo(seconds(55));
  }

  @Test
  void theSlotOfAnUnreachableMemberIsDroppedAfterItsTimeToLive() {
    var node = new SimulatedNode(Map.of("member_slots_ttl", 60));
    node.runs(seconds(5));
    node.loses(SimulatedNode.OTHER);
    node.runs(seconds(70));
    holdsNoWal(node, "b");
    assertThat(node.slotProblems())
        .containsOnlyOnce(
            "dropping the inactive slot b: its member has not streamed for member_slots_ttl");
  }

  /** PostgreSQL goes on when an agent is started again. */
  @Test
  void theSlotOfAMemberThatWasTakenOutGoesAfterItsTimeToLiveAndNobodyElses() {
    var node = new SimulatedNode(Map.of("member_slots_ttl", 60));
    node.server.slots.create(new TreeSet<>(Set.of("backup")));
    node.runs(seconds(5));
    node.restartsAgentWithout(SimulatedNode.OTHER);
    node.runs(seconds(59));
    assertThat(node.holds("b")).isEqualTo(seconds(59));
    assertThat(node.until(it -> it.holds("b").isZero())).isLessThan(SOON);

    // Whoever takes that name now is no member.
    node.runs(SOON);
    node.server.slots.create(new TreeSet<>(Set.of("b")));
    for (var life = 0; life < 2; life++) {
      node.runs(seconds(100));
      node.restartsAgent();
    }
    assertThat(node.holds("b")).isEqualTo(seconds(200));
    assertThat(node.holds("backup")).isGreaterThan(seconds(260));
  }

  @Test
  void aSlotThatCannotBeHadIsReportedOnceEachTime() {
    var node = new SimulatedNode(Map.of());
    for (var times = 1; times <= 2; times++) {
      node.server.slots.logical = Set.of("b");
      node.runs(seconds(60));
      assertThat(node.slotProblems())
          .hasSize(times)
          .allMatch(it -> it.contains("slot b is needed"));
      node.server.slots.logical = Set.of();
      node.runs(SOON);
    }
  }

  /** At no moment of a minute. */
  private static void holdsNoWal(SimulatedNode node, String slot) {
    for (var second = 0; second < 60; second++) {
      node.runs(seconds(1));
      assertThat(node.holds(slot)).isLessThan(SOON);
    }
  }

  @Test
  void whateverHappensAServerThatIsWellIsUsedAgainAndThenLeftAlone() {
    for (var seed = 0; seed < 60; seed++) {
      var dice = new SplittableRandom(seed);
      var node = new SimulatedNode(dice.nextBoolean() ? STAYS_ON_A_FULL_DISK : Map.of());
      for (var round = 0; round < 5; round++) {
        for (var faults = dice.nextInt(6); faults > 0; faults--) {
          happens(node, dice.nextInt(8));
          node.runs(Duration.ofMillis(dice.nextInt(15_000)));
        }
        node.server.disk = Disk.ROOMY;
        node.server.slow = false;
        node.hearsWitness();
        assertThat(node.until(SimulatedNode::serves)).as("seed %d", seed).isLessThan(seconds(30));
        for (var second = 0; second < 20; second++) {
          node.runs(seconds(1));
          assertThat(node.serves()).as("seed %d", seed).isTrue();
        }
        assertThat(node.server.slots.held())
            .as("seed %d", seed)
            .isEqualTo(node.isLeader() ? Map.of("b", Duration.ZERO) : Map.of());
      }
    }
  }

  private static void happens(SimulatedNode node, int what) {
    switch (what) {
      case 0 -> node.server.crash();
      case 1 -> node.server.disk = Disk.FULL;
      case 2 -> node.server.disk = Disk.HANGING;
      case 3, 4 -> node.server.disk = Disk.ROOMY;
      case 5 -> node.server.ending = node.server.state != State.STOPPED;
      case 6 -> node.server.slow = !node.server.slow;
      default -> {
        if (node.serves()) {
          node.leads();
        }
      }
    }
  }

  private static Duration seconds(int count) {
    return Duration.ofSeconds(count);
  }
}
