package dev.matriarch.protocol.lifecycle.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.report.MemberReport;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.Failures;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Against;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OperationResultRulesTest {
  private static final NodeId B = DrivenNode.B;

  private final DrivenNode node = DrivenNode.undecided();

  @Test
  void aFailureOfARunningServerIsShownUntilItHasItsRole() {
    failed(Operation.PROMOTE, "waiting\nFATAL: could not write to file");
    failed(Operation.FOLLOW, "no upstream");
    assertThat(problems())
        .containsExactly(
            "could not follow the leader: no upstream",
            "could not promote PostgreSQL: FATAL: could not write to file");
    succeeded(Operation.FOLLOW);
    assertThat(problems()).hasSize(1);
    node.see(Samples.streaming(3));
    assertThat(problems()).isEmpty();
  }

  @Test
  void aFailureToApplyTheConfigurationIsShownUntilItIsApplied() {
    failed(Operation.CONFIGURE, "read-only file system");
    node.see(Samples.streaming(3));
    succeeded(Operation.PROMOTE);
    assertThat(problems())
        .containsExactly("could not apply the configuration: read-only file system");
    succeeded(Operation.START_STANDBY);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aFailedOperationWaitsUntilItsTimeHasComeOrItSucceeds() {
    failed(Operation.REWIND, "test");
    node.pass(Duration.ofSeconds(2).minusNanos(1));
    assertThat(node.view().backingOff()).containsExactly(Operation.REWIND);
    node.pass(Duration.ofNanos(1));
    assertThat(node.view().backingOff()).isEmpty();

    failed(Operation.REWIND, "test");
    succeeded(Operation.REWIND);
    assertThat(node.view().backingOff()).isEmpty();
  }

  @Test
  void followingAnotherMemberDoesNotWaitForTheLastAttempt() {
    node.begin(new Decision.Follow(B, "b leads"));
    node.end();
    assertThat(node.state.retries().waiting(Optional.of(B), node.now))
        .containsExactly(Operation.FOLLOW);
    assertThat(node.state.retries().waiting(Optional.of(DrivenNode.C), node.now)).isEmpty();
  }

  @Test
  void aCloneOrRewindReportsItsReason() {
    node.begin(new Decision.Clone(B, "no data"));
    assertThat(node.state.work().rebuilding())
        .contains(new Rebuilding(false, B, "no data", Rebuilding.Amount.UNKNOWN));
    node.end();
    assertThat(node.state.work().rebuilding()).isEmpty();

    var why = "the leader has removed what it needs next";
    node.begin(new Decision.CompareWal(B, "test"));
    node.end(new Learned.WalCompared(Rejoin.CLONE, new Against(B, 7), Optional.of(why)));
    node.begin(new Decision.Clone(B, "it cannot be brought behind the leader"));
    var copied = new Rebuilding.Amount(1, 4);
    var agent =
        new MemberReport.Agent(
            "test",
            "",
            Optional.empty(),
            new FormationView.ActorSystemInstance("life", Set.of()),
            false,
            copied,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of());
    assertThat(MemberReport.of(node.state, agent, node.now).rebuilding())
        .contains(new Rebuilding(false, B, why, copied));

    node.begin(new Decision.Rewind(B, "diverged"));
    assertThat(node.state.work().rebuilding())
        .contains(new Rebuilding(true, B, why, Rebuilding.Amount.UNKNOWN));
    node.see(Samples.streaming(3));
    assertThat(node.state.rejoining().obstacle()).as("it follows").isEmpty();
  }

  @Test
  void aChangedConfigurationCancelsNothingButAReinitializationDoes() {
    node.begin(new Decision.Clone(B, "no data"));
    node.take(new NodeInput.TaskAsked(node.now, NodeTask.CONFIGURE));
    assertThat(node.drain(NodeEffect.Cancel.class)).isEmpty();
    node.take(new NodeInput.TaskAsked(node.now, NodeTask.REBUILD));
    assertThat(node.drain(NodeEffect.Cancel.class)).hasSize(1);
  }

  @Test
  void theCauseOfAFailedCloneIsShownUntilAServerRuns() {
    failed(
        Operation.CLONE,
        """
        copy of h: pg_basebackup exited with 1: pg_basebackup: checkpoint completed
        pg_basebackup: error: could not write to file "base/1": No space left on device
        pg_basebackup: removing contents of data directory "/data"; the partial copy was removed
        """);
    var why =
        "replica creation failed: pg_basebackup: error: could not write to file \"base/1\": No"
            + " space left on device";
    assertThat(node.state.failures().last()).contains(why);
    failed(Operation.COMPARE_WAL, "the leader gave no history");
    succeeded(Operation.FENCE);
    assertThat(node.state.failures().last()).contains(why);
    failed(Operation.START_STANDBY, "PostgreSQL ended while starting: it printed nothing");
    assertThat(node.state.failures().last())
        .contains("startup as standby failed: PostgreSQL ended while starting: it printed nothing");
    succeeded(Operation.CLONE);
    assertThat(node.state.failures().last()).isEmpty();
  }

  @Test
  void aCloneThatKeepsFailingIsRetriedWithExponentialBackoff() {
    var first = Duration.ofSeconds(2);
    assertThat(waitAfterFailedClone()).isEqualTo(first);
    assertThat(waitAfterFailedClone()).isEqualTo(first.multipliedBy(2));
    for (var i = 0; i < 100; i++) {
      assertThat(waitAfterFailedClone()).isBetween(first, Duration.ofMinutes(10));
    }

    node.take(new NodeInput.TaskAsked(node.now, NodeTask.REBUILD));
    assertThat(node.view().backingOff()).isEmpty();
    assertThat(waitAfterFailedClone()).isEqualTo(first);
  }

  @Test
  void theOutputOfAFailedScriptIsShortenedToFitInTheStatus() {
    assertThat(
            Failures.NONE
                .failed(Operation.CLONE, "x".repeat(1 << 20))
                .last()
                .orElseThrow()
                .length())
        .isLessThan(1000);
  }

  private Duration waitAfterFailedClone() {
    failed(Operation.CLONE, "test");
    return node.state.retries().notBefore().getOrDefault(Operation.CLONE, node.now).minus(node.now);
  }

  private void failed(Operation operation, String why) {
    node.end(OperationResult.of(operation, new Outcome.Failed(why)));
  }

  private void succeeded(Operation operation) {
    node.end(OperationResult.of(operation, new Outcome.Done("")));
  }

  private List<String> problems() {
    return node.state.failures().problems().values().stream().sorted().toList();
  }
}
