package dev.matriarch.actors.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.upkeep.Problems;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Against;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.lifecycle.state.server.Work;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.status.Rebuilding;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WorkTest {
  private static final Duration NOW = Duration.ofSeconds(7);
  private static final Optional<NodeId> A = Optional.of(new NodeId("a"));
  private static final Optional<NodeId> B = Optional.of(new NodeId("b"));

  private final Problems problems = new Problems();
  private final Work work = new Work(problems);

  @Test
  void aFailureOfARunningServerIsShownUntilItHasItsRole() {
    work.failed(Operation.PROMOTE, "waiting\nFATAL: could not write to file");
    work.failed(Operation.FOLLOW, "no upstream");
    assertThat(problems.all())
        .containsExactly(
            "could not follow the leader: no upstream",
            "could not promote PostgreSQL: FATAL: could not write to file");
    work.succeeded(Operation.FOLLOW);
    assertThat(problems.all()).hasSize(1);
    work.streams();
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void aConfigurationThatWasNotAppliedIsShownUntilOneIs() {
    work.failed(Operation.CONFIGURE, "read-only file system");
    work.streams();
    work.succeeded(Operation.PROMOTE);
    assertThat(problems.all())
        .containsExactly("could not apply the configuration: read-only file system");
    work.succeeded(Operation.START_STANDBY);
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void anOperationRestsUntilItsTimeHasCome() {
    work.rests(Operation.REWIND, NOW);
    assertThat(work.resting(NOW.minusNanos(1), A)).containsExactly(Operation.REWIND);
    assertThat(work.resting(NOW, A)).isEmpty();
    work.restsNoMore(Operation.REWIND);
    assertThat(work.resting(Duration.ZERO, A)).isEmpty();
  }

  @Test
  void toFollowAnotherDoesNotWaitForTheLastOrder() {
    work.begins(new Decision.Follow(A.orElseThrow(), "a leads"));
    work.rests(Operation.FOLLOW, NOW);
    assertThat(work.resting(Duration.ZERO, A)).containsExactly(Operation.FOLLOW);
    assertThat(work.resting(Duration.ZERO, B)).isEmpty();
  }

  @Test
  void whatIsCopiedSaysWhyAndHowFarItIs() {
    var source = A.orElseThrow();
    work.begins(new Decision.Clone(source, "no data"));
    assertThat(work.rebuilding())
        .contains(new Rebuilding(false, source, "no data", Rebuilding.Amount.UNKNOWN));
    work.ended();
    assertThat(work.rebuilding()).isEmpty();

    var why = "the leader has removed what it needs next";
    work.judged(new Learned.Judged(Rejoin.CLONE, new Against(source, 7), Optional.of(why)), NOW);
    work.begins(new Decision.Clone(source, "it cannot be brought behind the leader"));
    work.copied(new Rebuilding.Amount(1, 4));
    assertThat(work.rebuilding())
        .contains(new Rebuilding(false, source, why, new Rebuilding.Amount(1, 4)));
    work.begins(new Decision.Rewind(source, "diverged"));
    assertThat(work.rebuilding())
        .contains(new Rebuilding(true, source, why, Rebuilding.Amount.UNKNOWN));
    work.streams();
    assertThat(work.obstacle()).as("it follows").isEmpty();
  }

  @Test
  void whyACopyHasFailedIsSaidUntilAServerRuns() {
    work.failed(
        Operation.CLONE,
        """
        copy of h: pg_basebackup exited with 1: pg_basebackup: checkpoint completed
        pg_basebackup: error: could not write to file "base/1": No space left on device
        pg_basebackup: removing contents of data directory "/data"; the partial copy was removed
        """);
    var why =
        "replica creation failed: pg_basebackup: error: could not write to file \"base/1\": No"
            + " space left on device";
    assertThat(work.failure()).contains(why);
    work.failed(Operation.JUDGE, "the leader gave no history");
    work.succeeded(Operation.FENCE);
    assertThat(work.failure()).contains(why);
    work.failed(Operation.START_STANDBY, "PostgreSQL ended while starting: it printed nothing");
    assertThat(work.failure())
        .contains("startup as standby failed: PostgreSQL ended while starting: it printed nothing");
    work.succeeded(Operation.CLONE);
    assertThat(work.failure()).isEmpty();
  }

  @Test
  void aCopyThatFailsAgainAndAgainIsTriedLessAndLess() {
    var first = Duration.ofSeconds(2);
    assertThat(work.copyAgainAfter(first)).isEqualTo(first);
    assertThat(work.copyAgainAfter(first)).isEqualTo(first.multipliedBy(2));
    for (var i = 0; i < 100; i++) {
      assertThat(work.copyAgainAfter(first)).isBetween(first, Duration.ofMinutes(10));
    }
    work.rests(Operation.CLONE, NOW);
    work.copiesAtOnce();
    assertThat(work.resting(Duration.ZERO, A)).isEmpty();
    assertThat(work.copyAgainAfter(first)).isEqualTo(first);
  }
}
