package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.status.PrimaryDuties;
import java.util.ArrayList;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Standbys that cannot archive, in asynchronous and in synchronous mode. */
class DutyScenarioTest {

  private static final PrimaryDuties FAILING =
      new PrimaryDuties(false, Optional.empty(), Optional.of("cannot archive WAL"));

  /** The standby {@code unfit} has the highest priority. */
  private record Scene(
      ScriptedCluster cluster, ElectionHost leader, ElectionHost unfit, ElectionHost other) {
    static Scene of(boolean synchronous) {
      var cluster = new ScriptedCluster(synchronous);
      if (synchronous) {
        new ScenarioVerbs(cluster.world).synchronise("2", "a b c");
      }
      cluster.world.hosts().forEach(ElectionHost::start);
      var leader = cluster.await(it -> it.postgres.isManagedPrimary());
      var standbys = cluster.world.hosts().stream().filter(it -> it != leader).toList();
      standbys.getFirst().tag("failover_priority", 2);
      standbys.getFirst().duties = FAILING;
      var scene = new Scene(cluster, leader, standbys.getFirst(), standbys.getLast());
      scene.settle();
      assertThat(leader.disk.record().orElseThrow().sync().isPresent()).isEqualTo(synchronous);
      return scene;
    }

    void settle() {
      cluster.world.time.runUntil(
          cluster.world.time.nowUs() + 10_000_000, cluster.world.referee::check);
    }

    ElectionHost failOver() {
      settle();
      leader.crash(600_000_000);
      return cluster.await(it -> it.postgres.isManagedPrimary());
    }

    String promoteUnfit(SwitchoverRequest.Kind kind) {
      var answers = new ArrayList<OperatorAnswer>();
      leader
          .agent
          .supervisor()
          .switchOver(
              new SwitchoverRequest(kind, Optional.empty(), Optional.of(unfit.id)), answers::add);
      settle();
      return answers.getFirst().text();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailoverPrefersTheOtherStandby(boolean synchronous) {
    var scene = Scene.of(synchronous);
    assertThat(scene.failOver().id).isEqualTo(scene.other.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRepairedStandbyIsPreferredAgain(boolean synchronous) {
    var scene = Scene.of(synchronous);
    scene.unfit.duties = PrimaryDuties.NONE;
    assertThat(scene.failOver().id).isEqualTo(scene.unfit.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailoverSucceedsIfNoStandbyCanArchive(boolean synchronous) {
    var scene = Scene.of(synchronous);
    scene.other.duties = FAILING;
    assertThat(scene.failOver().id).isEqualTo(scene.unfit.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailoverSucceedsIfThePreferredStandbyCannotCampaign(boolean synchronous) {
    var scene = Scene.of(synchronous);
    new ScenarioVerbs(scene.cluster.world).perform("mute PreVote of " + scene.other.id);
    assertThat(scene.failOver().id).isEqualTo(scene.unfit.id);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSwitchoverIsRefusedAndAManualFailoverIsNot(boolean synchronous) {
    var scene = Scene.of(synchronous);
    assertThat(scene.promoteUnfit(SwitchoverRequest.Kind.SWITCHOVER))
        .contains("cannot archive WAL", "matriarch failover");
    assertThat(scene.leader.postgres.isManagedPrimary()).isTrue();
    assertThat(scene.promoteUnfit(SwitchoverRequest.Kind.FAILOVER)).startsWith("Successfully");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderThatCannotArchiveEitherSwitchesOver(boolean synchronous) {
    var scene = Scene.of(synchronous);
    scene.leader.duties = FAILING;
    scene.settle();
    assertThat(scene.promoteUnfit(SwitchoverRequest.Kind.SWITCHOVER)).startsWith("Successfully");
  }
}
