package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.ClientMark;
import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.MemberMark;
import dev.matriarch.simulator.mark.RemedyMark;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mark.SlotMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs clusters with the built-in election. {@code Referee} has the invariants, and {@code
 * Recovery} what must follow the faults.
 *
 * <p>{@code -Dsim.seed=N} replays one run with its full trace; {@code -Dsim.seeds=FROM-TO} replaces
 * the remaining seeds.
 */
class ElectionSimulationTest {
  private static final long LAST_SEED = 1_899;
  private static final long SEEDS_THAT_REACH_ALL = 600;

  @Test
  void theFirstSeedsPassAndExerciseEveryFeature() {
    var marks = Runs.ofFirstSeeds();

    assertThat(Feature.withElection()).allMatch(it -> marks.runsWith(it) > 0);
  }

  /** These are too rare for the fixed range. A change of the simulator may make them miss. */
  @Test
  void theSeedsThatFoundFaultsPass() {
    Runs.withElection(
        LongStream.of(
            588156843919151L, // a new leader awaits WAL while the election is idle
            588156843927489L, // recover-majority on a removed member
            588156843928864L, // recover-majority with a record that has no system identifier
            215492453245188L, // a split vote on slow disks
            315492453002454L, // a synchronous standby behind a slow link
            180591221965564L, // recover-majority on a removed, delayed replica
            506496238322396L, // the leader is resumed with older data
            121851311509210L, // a member is elected for the timeline of its manual promotion
            263789824635953L, // the only other candidate has missed the system identifier
            122398125310867L, // a pause ends without a leader that still has the virtual IP
            13068700358677L, // a manual promotion and a minority's resume during a restore
            498743072326059L, // the only candidate has missed a move that nobody knows to be chosen
            174089469067151L, // a host's first start falls into an outage
            345425745456314L, // a voter state file is lost as another member is removed
            769611496327551L, // a leader is reelected while a restore swaps its directory
            410997953545240L, // cascaded standbys with copies of the logical slot
            40701622301147L, // recover-majority before a bootstrap, beside members with more WAL
            319291633236125L, // a manually promoted server stops during its own candidacy
            3958545033873L, // a fenced voter has missed the record with the synchronous set
            30311262740981L, // a leader is suspended while it saves the removal of a vote
            30311262744084L, // recover-majority on a stopped server without a recorded identifier
            923337879682556L, // nofailover is set on the only member with the restored data
            452657695760996L, // a superseded bootstrap completes its promises late
            41386640170429L, // a candidate stores the winner's record before its own fence ends
            215492453244561L // recover-majority on a member that has missed an addition
            ));
  }

  @Test
  @Tag("simulation")
  void theRemainingSeedsPassAndReachEverySituation() {
    var only = Long.getLong("sim.seed");
    if (only != null) {
      assertThat(SimulationRun.traced(only, Mutation.NONE, System.out::println).failure())
          .isEmpty();
      return;
    }
    var range = System.getProperty("sim.seeds", Runs.FIRST_SEEDS + "-" + LAST_SEED).split("-", 2);
    var from = Long.parseLong(range[0]);
    var to = Long.parseLong(range[1]);
    var count = to - from + 1;
    assertThat(count).as("the number of seeds in sim.seeds").isPositive();

    var marks = Runs.withElection(LongStream.rangeClosed(from, to));

    System.out.println("reached: " + marks);
    if (count >= SEEDS_THAT_REACH_ALL) {
      Runs.assertReached(
          marks,
          Mark.values(),
          SlotMark.values(),
          ClientMark.values(),
          ReplacementMark.values(),
          RemedyMark.values(),
          MemberMark.values());
      assertThat(marks.count(Mark.ELECTED)).as("elections").isGreaterThan(5 * count);
    }
  }
}
