package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class BlockingWorkTest {
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final List<Object> told = new CopyOnWriteArrayList<>();

  @Test
  void theResultIsDelivered() throws Exception {
    run(() -> Thread.currentThread().getName());
    assertThat(told).containsExactly("work");
  }

  @Test
  void anyExceptionOrErrorIsDeliveredInPlaceOfTheResult() throws Exception {
    for (var thrown :
        List.of(new IOException(), new IllegalStateException(), new StackOverflowError())) {
      told.clear();
      run(() -> {
        switch (thrown) {
          case Exception e -> throw e;
          case Error e -> throw e;
          default -> throw new AssertionError(thrown);
        }
      });
      assertThat(told).containsExactly(thrown);
    }
  }

  @Test
  void aFailureOfTheResultHandlerIsNotDeliveredAsASecondOutcome() throws Exception {
    var thread =
        BlockingWork.start(
            "work",
            () -> "result",
            it -> {
              told.add(it);
              throw new IllegalStateException("the actor is gone");
            },
            told::add);
    assertThat(thread.join(PATIENCE)).isTrue();
    assertThat(told).containsExactly("result");
  }

  @Test
  void anInterruptEndsTheWorkAndIsDeliveredAsAFailure() throws Exception {
    var never = new CountDownLatch(1);
    var thread =
        BlockingWork.start(
            "work",
            () -> {
              never.await();
              return "result";
            },
            told::add,
            told::add);
    thread.interrupt();
    assertThat(thread.join(PATIENCE)).isTrue();
    assertThat(told).singleElement().isInstanceOf(InterruptedException.class);
  }

  private void run(Callable<Object> work) throws InterruptedException {
    assertThat(BlockingWork.start("work", work, told::add, told::add).join(PATIENCE)).isTrue();
  }
}
