package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.status.PrimaryDuties;
import java.util.ArrayList;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Standbys that cannot archive or sort differently, in asynchronous and in synchronous mode. */
class DutyScenarioTest {

  private static final PrimaryDuties FAILING =
      new PrimaryDuties(false, Optional.empty(), Optional.of("cannot archive WAL"));

  private static final PrimaryDuties UPGRADED =
      PrimaryDuties.NONE.withCollationFault(Optional.of("it has another ICU"));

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

    /** The hosts of both standbys are upgraded. */
    Scene upgraded() {
      unfit.duties = UPGRADED;
      other.duties = UPGRADED;
      settle();
      return this;
    }

    String promoteUnfit(SwitchoverRequest.Kind kind) {
      return ask(leader, kind, Optional.of(unfit.id));
    }

    String ask(ElectionHost host, SwitchoverRequest.Kind kind, Optional<NodeId> candidate) {
      var answers = new ArrayList<OperatorAnswer>();
      host.agent
          .supervisor()
          .switchOver(new SwitchoverRequest(kind, Optional.empty(), candidate), answers::add);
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

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withoutALeaderOnlyAnOperatorPromotesAStandbyWithAnotherCollation(boolean synchronous) {
    var scene = Scene.of(synchronous).upgraded();
    scene.leader.crash(600_000_000);
    for (var i = 0; i < 6; i++) {
      scene.settle();
    }
    assertThat(scene.cluster.world.hosts()).noneMatch(it -> it.postgres.isManagedPrimary());
    assertThat(scene.ask(scene.unfit, SwitchoverRequest.Kind.FAILOVER, Optional.of(scene.unfit.id)))
        .startsWith("Successfully");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSwitchoverMustNameAStandbyWithAnotherCollation(boolean synchronous) {
    var scene = Scene.of(synchronous).upgraded();
    assertThat(scene.ask(scene.leader, SwitchoverRequest.Kind.SWITCHOVER, Optional.empty()))
        .contains("another ICU", "--candidate");
    assertThat(scene.promoteUnfit(SwitchoverRequest.Kind.SWITCHOVER)).startsWith("Successfully");
    assertThat(scene.unfit.postgres.isManagedPrimary()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLastLeaderReturnsIfAllHostsHaveAnotherCollation(boolean synchronous) {
    var scene = Scene.of(synchronous).upgraded();
    scene.leader.duties = UPGRADED;
    scene.leader.crash(30_000_000);
    assertThat(scene.cluster.await(it -> it.postgres.isManagedPrimary())).isEqualTo(scene.leader);
  }

  /** As with etcd, when all hosts start after an upgrade. */
  @Test
  void noMemberIsBarredWhileTheLastLeaderIsUnknown() {
    var cluster = new ScriptedCluster(false);
    cluster.world.hosts().forEach(it -> it.duties = UPGRADED);

    assertThat(cluster.settle().postgres.isManagedPrimary()).isTrue();
  }
}
