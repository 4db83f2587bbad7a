package dev.matriarch.app.agent;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * Watches an actor system from the main thread, which systemd's watchdog watches in turn.
 *
 * @param ping completes when the main actors have handled a message
 * @param limit for the silence of the actors, and of this thread
 * @param isStopping a shutdown answers no ping, and has timeouts of its own
 */
record Liveness(
    Supplier<CompletionStage<?>> ping,
    Duration every,
    Supplier<Duration> limit,
    BooleanSupplier isStopping) {

  static final Duration EVERY = Duration.ofSeconds(2);

  private static final Duration LIMIT_MIN = Duration.ofSeconds(30);
  private static final int FRAMES_SHOWN = 12;

  /** Each has one thread, so an actor that hangs there stops the lease. */
  static final List<String> DISPATCHERS =
      List.of("matriarch.election-dispatcher", "pekko.actor.internal-dispatcher");

  /** Longer than the lease, so that no agent is ended while it could still keep its primary. */
  static Duration limitFor(Duration ttl) {
    var afterLease = ttl.plus(EVERY);
    return afterLease.compareTo(LIMIT_MIN) > 0 ? afterLease : LIMIT_MIN;
  }

  /**
   * Returns when the system has terminated. A slow start has no limit: another would be no faster.
   *
   * @throws IllegalStateException if the actors have stopped responding
   */
  void awaitTermination(ActorSystem<?> system) throws InterruptedException {
    var terminated = new CountDownLatch(1);
    var _ = system.getWhenTerminated().toCompletableFuture().thenRun(terminated::countDown);
    var answer = ask(system);
    var hasStarted = false;
    // Counted in rounds, so that the time in which the process was suspended is left out.
    var silence = Duration.ZERO;
    try {
      while (!terminated.await(every.toNanos(), TimeUnit.NANOSECONDS)) {
        // Read once: an answer that arrives during this round counts in the next.
        var isDone = answer.isDone();
        var isAnswered = isDone && !answer.isCompletedExceptionally();
        hasStarted |= isAnswered;
        silence =
            isAnswered || !hasStarted || isStopping.getAsBoolean()
                ? Duration.ZERO
                : silence.plus(every);
        if (silence.compareTo(limit.get()) >= 0) {
          throw new IllegalStateException(
              "the agent's components have not responded for %d s%s"
                  .formatted(silence.toSeconds(), stacks()));
        }
        ServiceNotice.watchdog(hasStarted ? limit.get() : Duration.ZERO);
        answer = isDone && !isStopping.getAsBoolean() ? ask(system) : answer;
      }
    } finally {
      ServiceNotice.watchdog(Duration.ZERO);
    }
  }

  private CompletableFuture<?> ask(ActorSystem<?> system) {
    CompletableFuture<?> answer =
        CompletableFuture.completedFuture(ping).thenCompose(it -> it.get().toCompletableFuture());
    for (var name : DISPATCHERS) {
      answer =
          answer.thenRunAsync(
              () -> {}, system.dispatchers().lookup(DispatcherSelector.fromConfig(name)));
    }
    return answer;
  }

  private static String stacks() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(it -> it.getKey().getName().contains("-dispatcher-"))
        .map(it ->
            "\n%s: %s"
                .formatted(
                    it.getKey().getName(), Stream.of(it.getValue()).limit(FRAMES_SHOWN).toList()))
        .collect(Collectors.joining());
  }
}
