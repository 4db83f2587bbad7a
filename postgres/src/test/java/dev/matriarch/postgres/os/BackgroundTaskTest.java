package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BackgroundTaskTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final CompletableFuture<Boolean> disk = new CompletableFuture<>();

  @AfterEach
  void releaseTheDisk() {
    disk.complete(true);
  }

  @Test
  void hungTasksDelayNoOther() throws Exception {
    for (var i = 0; i < 50; i++) {
      BackgroundTask.start("hung", disk::join);
    }
    assertThat(BackgroundTask.start("other", () -> {}).join(TIMEOUT)).isTrue();
  }

  @Test
  void aTaskThatWasInterruptedBeforeItGotAThreadSeesTheInterrupt() {
    var seen = new CompletableFuture<Boolean>();
    var task = new BackgroundTask("late", () -> seen.complete(Thread.interrupted()));
    task.interrupt();
    task.start();
    assertThat(seen).succeedsWithin(TIMEOUT).isEqualTo(true);
  }

  @Test
  void duringAShortageWorkUsesTheExistingThreadAndThenWaitsForANewOne() throws Exception {
    var limit = new Semaphore(1);
    var refusals = new CountDownLatch(2);
    var workers =
        new Workers(work -> {
          if (!limit.tryAcquire()) {
            refusals.countDown();
            throw new OutOfMemoryError("unable to create native thread");
          }
          Thread.ofPlatform().daemon().start(work);
        });
    var inherited = new CompletableFuture<Boolean>();
    var last = new CompletableFuture<Boolean>();
    workers.submit(() -> Thread.currentThread().interrupt());
    workers.submit(() -> inherited.complete(Thread.interrupted()));
    workers.submit(disk::join);
    workers.submit(() -> last.complete(true));

    assertThat(inherited).succeedsWithin(TIMEOUT).isEqualTo(false);
    assertThat(refusals.await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(workers.shortage()).contains("unable to create native thread");
    assertThat(last).isNotDone();

    limit.release(100);
    assertThat(last).succeedsWithin(TIMEOUT);
  }
}
