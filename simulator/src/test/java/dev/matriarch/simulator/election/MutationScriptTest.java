package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Postgres;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Each script passes with all rules, and violates an invariant without one of them. */
class MutationScriptTest {
  @Test
  void aVoterThatHasLostItsStateElectsNoSecondLeader() {
    assertNeeded(
        Mutation.LOST_STORE_KEEPS_ITS_ID,
        cluster -> {
          var leader = cluster.settle();
          var forgetful = cluster.others(leader).getFirst();
          var candidate = cluster.others(leader).getLast();
          cluster.perform("cut %s - %s".formatted(leader.id, candidate.id));
          cluster.pass(6_000_000);

          cluster.perform("cut off " + leader.id);
          forgetful.loseStore();
          forgetful.restartAgent(1_000);
        });
  }

  @Test
  void aVoterThatHasLostItsStateConfirmsNothingToTheOldLeader() {
    assertNeeded(
        Mutation.LOST_STORE_KEEPS_ITS_DATA,
        cluster -> {
          var old = cluster.settle();
          cluster.perform("cut off " + old.id);
          var winner = cluster.await(it -> it != old && it.lease().isPresent());
          var forgetful = cluster.others(old, winner).getFirst();

          cluster.perform("cut off " + winner.id);
          cluster.perform("mend %s - %s".formatted(old.id, forgetful.id));
          forgetful.loseStore();
          forgetful.restartAgent(1_000);
        });
  }

  @Test
  void aStandbyThatLagsDoesNotReplaceTheOneWithTheCommits() {
    assertNeeded(
        Mutation.NO_CATCH_UP,
        cluster -> {
          var leader = cluster.settle();
          var lagging = cluster.others(leader).getFirst();
          cluster.others(leader).getLast().tag("nofailover", true);
          lagging.stalled = true;
          cluster.pass(1_000_000);

          cluster.perform("synchronise 2 of %s %s".formatted(leader.id, lagging.id));
          cluster.pass(2_000_000);
          cluster.perform("crash " + leader.id);
          // Otherwise the voters would remember what was confirmed.
          cluster.others(leader).forEach(it -> it.restartAgent(1_000));
        });
  }

  @Test
  void aNewPrimaryAcknowledgesNothingAlone() {
    assertNeeded(
        Mutation.PROMOTED_WITHOUT_THE_SETTING,
        cluster -> {
          var old = cluster.settle();
          old.crash(3_000_000);
          var winner = cluster.await(it -> it.postgres.phase == Postgres.Phase.PROMOTING);

          winner.agent.pause(10_000_000);
          cluster.perform("cut off " + winner.id);
        });
  }

  private static void assertNeeded(Mutation off, Consumer<ScriptedCluster> script) {
    var synchronous = off.needsSynchronousMode().orElseThrow();
    var whole = script.andThen(it -> it.pass(10_000_000));

    whole.accept(new ScriptedCluster(synchronous));
    assertThatThrownBy(() -> whole.accept(new ScriptedCluster(synchronous, off)))
        .isInstanceOf(Violation.class);
  }
}
