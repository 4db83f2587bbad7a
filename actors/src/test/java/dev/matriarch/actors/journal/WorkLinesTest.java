package dev.matriarch.actors.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.event.Level;

class WorkLinesTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  private static Line decided(Decision decision) {
    return WorkLines.decided(decision, ME, false, false);
  }

  private static Line done(Operation operation, String detail) {
    return WorkLines.ended(OperationResult.of(operation, new Outcome.Done(detail)));
  }

  @Test
  void actionsAreSentences() {
    assertThat(decided(new Decision.Promote(1, 2, "elected in term 2")))
        .isEqualTo(Line.info("promoting a to primary: elected in term 2"));
    assertThat(done(Operation.PROMOTE, "now on timeline 2, took 85 ms"))
        .isEqualTo(Line.info("promotion completed: now on timeline 2, took 85 ms"));
    assertThat(decided(new Decision.Follow(B, "b is the leader")))
        .isEqualTo(Line.info("changing the upstream to b: b is the leader"));
  }

  @Test
  void patronisLineStaysAsItIs() {
    assertThat(decided(Decision.Stay.asLeader(ME)))
        .isEqualTo(Line.info("no action. I am (a), the leader with the lock"));
  }

  @Test
  void internalStepsAreDebug() {
    assertThat(
            List.of(
                decided(new Decision.Stay("promotion is in progress")),
                decided(new Decision.Fence("")),
                decided(new Decision.CompareWal(B, "")),
                decided(new Decision.AssignDataId(7, "")),
                done(Operation.FOLLOW, ""),
                done(Operation.COMPARE_WAL, "")))
        .extracting(Line::level)
        .containsOnly(Level.DEBUG);
  }

  @Test
  void theResultOfAWalComparisonIsLogged() {
    var diverged =
        new OperationResult.Learned.WalCompared(
            Rejoin.REWIND, new OperationResult.Against(B, 2), Optional.of("diverged"));

    assertThat(
            WorkLines.ended(
                new OperationResult(Operation.COMPARE_WAL, new Outcome.Done("diverged"), diverged)))
        .isEqualTo(Line.info("WAL comparison completed: diverged"));
  }

  @Test
  void steppingDownIsAWarningUnlessItIsPlanned() {
    var releaseLease = new Decision.ReleaseLease(Optional.of(B), "it could not be promoted");
    var immediate = new Decision.Stop(true, "");

    assertThat(decided(releaseLease))
        .isEqualTo(Line.warning("releasing the leader lease: its promotion failed"));
    assertThat(WorkLines.decided(releaseLease, ME, true, false).level()).isEqualTo(Level.INFO);
    assertThat(decided(immediate).level()).isEqualTo(Level.WARN);
    assertThat(WorkLines.decided(immediate, ME, false, true).level()).isEqualTo(Level.INFO);
    assertThat(decided(new Decision.Stop(false, "")).level()).isEqualTo(Level.INFO);
  }

  @ParameterizedTest
  @EnumSource
  void eachFailureIsAWarningWithoutTheNameOfAConstant(Operation operation) {
    var line = WorkLines.ended(OperationResult.of(operation, new Outcome.Failed("disk full")));

    assertThat(line.level()).isEqualTo(Level.WARN);
    assertThat(line.text()).endsWith(" failed: disk full").doesNotContain(operation.name());
  }
}
