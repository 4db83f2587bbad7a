package dev.matriarch.actors.backup;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Function;

/**
 * Repeats a blocking check in the background, and at once when its subject changes. For one thread.
 */
public final class RepeatedCheck<S> {

  private static final Duration AFTER_PASS = Duration.ofMinutes(1);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(15);

  private final String name;
  private final Function<S, Optional<String>> check;
  private Optional<S> subject = Optional.empty();
  private Optional<Future<Optional<String>>> running = Optional.empty();
  private Optional<String> failure = Optional.empty();
  private Duration dueAt = Duration.ZERO;

  public RepeatedCheck(String name, Function<S, Optional<String>> check) {
    this.name = name;
    this.check = check;
  }

  public Optional<String> failure() {
    return failure;
  }

  public void look(S current, Duration now) {
    if (running.filter(Future::isDone).isPresent()) {
      if (running.get().state() == Future.State.SUCCESS) {
        failure = running.get().resultNow();
      }
      running = Optional.empty();
      dueAt = now.plus(failure.isPresent() ? AFTER_FAILURE : AFTER_PASS);
    }
    if (running.isEmpty() && (now.compareTo(dueAt) >= 0 || !subject.equals(Optional.of(current)))) {
      var task = new FutureTask<>(() -> check.apply(current));
      subject = Optional.of(current);
      running = Optional.of(task);
      // On a hung disk a virtual thread would hold one of the few carriers.
      Thread.ofPlatform().daemon().name(name).start(task);
    }
  }

  /** Cancels a running check, and forgets the last result. */
  public void reset() {
    running.ifPresent(it -> it.cancel(true));
    running = Optional.empty();
    subject = Optional.empty();
    failure = Optional.empty();
  }
}
