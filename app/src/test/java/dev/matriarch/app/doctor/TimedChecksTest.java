package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class TimedChecksTest {
  @Test
  void aCheckThatHangsIsReportedAndNotStartedAgain() {
    var checks = new TimedChecks(Duration.ZERO);
    var started = new Semaphore(0);
    var disk = new CompletableFuture<List<Finding>>();
    Supplier<List<Finding>> hung =
        () -> {
          started.release();
          return disk.join();
        };
    try {
      var first = checks.start(Check.RESTART, "a restart", hung).get();
      started.acquireUninterruptibly();
      assertThat(first).extracting(Finding::status).containsExactly(Finding.Status.UNKNOWN);
      assertThat(checks.start(Check.RESTART, "a restart", hung).get()).isEqualTo(first);
      assertThat(started.availablePermits()).isZero();
    } finally {
      disk.complete(List.of());
    }
  }

  @Test
  void aCheckThatWaitsOrThrowsHidesNoOther() {
    var checks = new TimedChecks(Duration.ofMinutes(1));
    var disk = new CompletableFuture<List<Finding>>();
    var waiting = checks.start(Check.RESTART, "a restart", disk::join);
    var ok = List.of(Check.PORTS.ok("open"));
    assertThat(checks.start(Check.PORTS, "the ports", () -> ok).get()).isEqualTo(ok);
    disk.completeExceptionally(new IllegalStateException("no such device"));
    assertThat(waiting.get())
        .singleElement()
        .asString()
        .contains("could not check a restart", "no such device");
  }
}
