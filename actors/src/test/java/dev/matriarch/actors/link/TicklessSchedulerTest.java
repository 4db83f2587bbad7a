package dev.matriarch.actors.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.SchedulerException;
import org.apache.pekko.event.NoLogging;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

class TicklessSchedulerTest {
  private static final Duration SOON = Duration.ofMillis(5);
  private static final Duration NEVER = Duration.ofDays(200);
  private final ExecutionContext direct = ExecutionContext.fromExecutor(Runnable::run);
  private final BlockingQueue<String> ran = new LinkedBlockingQueue<>();
  private final TicklessScheduler scheduler =
      new TicklessScheduler(ConfigFactory.empty(), NoLogging.getInstance(), Thread::new);

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void aTimerIsNotEarlyAndCannotBeCanceledAfterItHasFired() throws InterruptedException {
    var began = System.nanoTime();
    var timer = scheduler.scheduleOnce(SOON, () -> ran.add("once"), direct);

    assertThat(next()).isEqualTo("once");
    assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(SOON.toNanos());
    assertThat(timer.cancel()).isFalse();
    assertThat(timer.isCancelled()).isFalse();
  }

  @Test
  void aTimerRepeatsUntilItIsCanceled() throws InterruptedException {
    var timer = scheduler.scheduleAtFixedRate(SOON, SOON, () -> ran.add("again"), direct);
    assertThat(List.of(next(), next(), next())).containsOnly("again");

    assertThat(timer.cancel()).isTrue();
    var ended = new CompletableFuture<List<String>>();
    scheduler.scheduleOnce(Duration.ZERO, ran::clear, direct);
    scheduler.scheduleOnce(SOON.multipliedBy(4), () -> ended.complete(List.copyOf(ran)), direct);

    assertThat(ended.join()).isEmpty();
    assertThat(timer.isCancelled()).isTrue();
  }

  @Test
  void closingRunsOnlyTheTasksThatAskForItAndRefusesNewOnes() {
    Scheduler.TaskRunOnClose cleanup = () -> ran.add("cleanup");
    scheduler.scheduleOnce(NEVER, cleanup, direct);
    scheduler.scheduleOnce(NEVER, cleanup, direct).cancel();
    scheduler.scheduleOnce(NEVER, () -> ran.add("ordinary"), direct);

    scheduler.close();

    assertThat(ran).containsExactly("cleanup");
    assertThatThrownBy(() -> scheduler.scheduleOnce(SOON, cleanup, direct))
        .isInstanceOf(IllegalStateException.class)
        .hasCauseInstanceOf(SchedulerException.class);
  }

  private String next() throws InterruptedException {
    return ran.poll(1, TimeUnit.MINUTES);
  }
}
