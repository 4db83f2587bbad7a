package dev.matriarch.protocol.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.pooler.Hold;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PoolerRulesTest {
  private static final Optional<Endpoint> OLD = Optional.of(new Endpoint("a", 5432));
  private static final Optional<Endpoint> NEW = Optional.of(new Endpoint("b", 5432));
  private static final PoolerResult DONE = new PoolerResult.Done();

  private PoolerState state = PoolerState.INITIAL;
  private PoolerGoal goal = new PoolerGoal(OLD, Optional.empty(), false);
  private Duration now = Duration.ofHours(1);

  @BeforeEach
  void routes() {
    expect(PoolerAction.Route.class, new PoolerResult.Routed(OLD));
    expect(PoolerAction.Evict.class, DONE);
  }

  private PoolerAction next() {
    return PoolerRules.next(state, goal, now);
  }

  /** Waits as the rules ask, and answers the next work, which must be of this type. */
  private void expect(Class<? extends PoolerAction.Work> type, PoolerResult result) {
    if (next() instanceof PoolerAction.Wait(var until)) {
      now = until;
    }
    assertThat(next()).isInstanceOf(type);
    state = PoolerRules.after(state, (PoolerAction.Work) next(), result, now);
  }

  private void hold(long number) {
    goal = new PoolerGoal(OLD, Optional.of(new Hold(number, true, Optional.empty())), false);
  }

  private void count(int times, int logins) {
    IntStream.range(0, times)
        .forEach(_ -> expect(PoolerAction.CountLogins.class, new PoolerResult.Logins(logins)));
  }

  private void pause(PoolerResult result) {
    hold(1);
    expect(PoolerAction.Prepare.class, DONE);
    count(11, 0);
    expect(PoolerAction.Pause.class, result);
  }

  @Test
  void aLoginDelaysThePauseByFiftyMilliseconds() {
    hold(1);
    expect(PoolerAction.Prepare.class, DONE);
    count(10, 0);
    count(1, 1);
    count(11, 0);
    expect(PoolerAction.Pause.class, DONE);
    assertThat(state.report()).isEqualTo(new PoolerReport(PoolerReport.State.PAUSED, 1));
  }

  @Test
  void pgBouncerIsResumedOnlyAfterItShowsTheNewPrimary() {
    pause(DONE);
    goal = new PoolerGoal(NEW, Optional.empty(), false);
    expect(PoolerAction.Route.class, new PoolerResult.Routed(OLD));
    expect(PoolerAction.Route.class, new PoolerResult.Routed(NEW));
    expect(PoolerAction.Resume.class, DONE);
    expect(PoolerAction.Evict.class, DONE);
  }

  @Test
  void withoutAPrimaryItResumesAtTheDeadlineAndDoesNotPauseForThatHoldAgain() {
    var began = now;
    pause(DONE);
    goal = new PoolerGoal(Optional.empty(), goal.hold(), false);
    IntStream.range(0, 14)
        .forEach(_ -> expect(PoolerAction.Route.class, new PoolerResult.Routed(OLD)));
    expect(PoolerAction.Resume.class, DONE);
    assertThat(now.minus(began)).isLessThanOrEqualTo(PoolerRules.PAUSE_MAX);
    expect(PoolerAction.Route.class, new PoolerResult.Routed(OLD));
  }

  @Test
  void aNewAttemptResumesThePendingOneFirst() {
    pause(new PoolerResult.Pending());
    expect(PoolerAction.Pause.class, new PoolerResult.Pending());
    hold(2);
    expect(PoolerAction.Resume.class, DONE);
    expect(PoolerAction.Prepare.class, DONE);
  }

  @Test
  void anOperatorsPauseCountsAndIsNotResumed() {
    pause(new PoolerResult.PausedByOperator());
    assertThat(state.report().state()).isEqualTo(PoolerReport.State.PAUSED);
    goal = new PoolerGoal(OLD, Optional.empty(), false);
    expect(PoolerAction.Withdraw.class, DONE);
  }

  @Test
  void aHoldThatWasOutOfSightForAMomentIsPreparedAgain() {
    hold(1);
    expect(PoolerAction.Prepare.class, DONE);
    goal = new PoolerGoal(OLD, Optional.empty(), false);
    expect(PoolerAction.Withdraw.class, DONE);
    pause(DONE);
  }

  @Test
  void aFailedResumeIsRepeatedAfterASecond() {
    pause(DONE);
    goal = new PoolerGoal(Optional.empty(), Optional.empty(), true);
    expect(PoolerAction.Resume.class, new PoolerResult.Failed("down"));
    assertThat(state.report().routes()).isFalse();
    assertThat(next()).isEqualTo(new PoolerAction.Wait(now.plusSeconds(1)));
    expect(PoolerAction.Resume.class, DONE);
  }

  @Test
  void aFailedEvictionIsRepeatedAfterASecond() {
    goal = new PoolerGoal(NEW, Optional.empty(), false);
    expect(PoolerAction.Route.class, new PoolerResult.Routed(NEW));
    expect(PoolerAction.Evict.class, new PoolerResult.Failed("the disk is full"));
    assertThat(next()).isEqualTo(new PoolerAction.Wait(now.plusSeconds(1)));
    expect(PoolerAction.Resume.class, DONE);
    expect(PoolerAction.Route.class, new PoolerResult.Routed(NEW));
    expect(PoolerAction.Evict.class, DONE);
    expect(PoolerAction.Route.class, new PoolerResult.Routed(NEW));
  }

  @Test
  void anUpgradeExtendsThePauseByItsLimit() {
    goal = new PoolerGoal(OLD, Optional.of(new Hold(1, true, Optional.of(300_000L))), false);

    assertThat(next())
        .isEqualTo(new PoolerAction.Prepare(1, now.plus(PoolerRules.PAUSE_MAX).plusMinutes(5)));
  }

  @Test
  void aDeadlineFromBeforeARebootIsCutToTheLimit() {
    assertThat(PoolerState.takingOver(1, Duration.ofDays(9), now).pause().deadline())
        .isEqualTo(now.plus(PoolerRules.PAUSE_MAX));
  }
}
