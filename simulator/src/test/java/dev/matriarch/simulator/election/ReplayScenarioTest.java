package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The standby with the highest priority is 45 seconds behind in replay. */
class ReplayScenarioTest {

  private record Scene(
      ScriptedCluster cluster, ElectionHost leader, ElectionHost slow, ElectionHost fast) {

    static Scene of(boolean synchronous) {
      var cluster = new ScriptedCluster(synchronous);
      var leader = cluster.settle();
      var slow = cluster.others(leader).getFirst();
      slow.tag("failover_priority", 2);
      slow.postgres.tail.delayReplay(48_000_000);
      leader.postgres.write(100 << 20);
      cluster.pass(3_000_000);
      return new Scene(cluster, leader, slow, cluster.others(leader).getLast());
    }

    Scene withMoreWalOnTheSlowStandby() {
      fast.stalled = true;
      leader.postgres.write(1000);
      cluster.await(it -> it == slow && it.postgres.wal.equals(leader.postgres.wal));
      fast.stalled = false;
      return this;
    }

    Scene withEqualWal() {
      cluster.await(_ -> slow.postgres.wal.equals(fast.postgres.wal));
      return this;
    }

    ElectionHost failOver() {
      leader.crash(600_000_000);
      return successor();
    }

    ElectionHost successor() {
      var winner = cluster.await(it -> it != leader && it.disk.leader().equals(Optional.of(it.id)));
      assertThat(slow.postgres.tail.hasBacklog()).as("elected before the end of replay").isTrue();
      assertThat(cluster.await(it -> it.postgres.isManagedPrimary())).isSameAs(winner);
      return winner;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFasterStandbyWinsWithEqualWal(boolean synchronous) {
    var scene = Scene.of(synchronous).withEqualWal();
    assertThat(scene.failOver().id).isEqualTo(scene.fast.id);
  }

  @Test
  void theFasterStandbyFetchesMissingWal() {
    var scene = Scene.of(true).withMoreWalOnTheSlowStandby();
    assertThat(scene.failOver().id).isEqualTo(scene.fast.id);
  }

  @Test
  void asynchronousModeGivesUpNoWalForTime() {
    var scene = Scene.of(false).withMoreWalOnTheSlowStandby();
    assertThat(scene.failOver().id).isEqualTo(scene.slow.id);
  }

  @Test
  void aLeaderWhosePrimaryCrashedNamesTheFasterStandby() {
    var scene = Scene.of(true).withMoreWalOnTheSlowStandby();
    scene.leader.postgres.died();
    assertThat(scene.successor().id).isEqualTo(scene.fast.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSlowStandbyWinsIfTheFasterOneCannotCampaign(boolean synchronous) {
    var scene = Scene.of(synchronous).withEqualWal();
    scene.cluster.perform("mute PreVote of " + scene.fast.id);
    assertThat(scene.failOver().id).isEqualTo(scene.slow.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOperatorCanChooseTheSlowStandby(boolean synchronous) {
    var scene = Scene.of(synchronous);
    scene
        .leader
        .agent
        .supervisor()
        .switchOver(
            new SwitchoverRequest(
                SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(scene.slow.id)),
            _ -> {});
    assertThat(scene.successor().id).isEqualTo(scene.slow.id);
  }
}
