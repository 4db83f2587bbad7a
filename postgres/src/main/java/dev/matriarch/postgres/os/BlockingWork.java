package dev.matriarch.postgres.os;

import java.util.concurrent.Callable;
import java.util.function.Consumer;

/** Runs blocking work outside an actor, and always reports its result. */
public final class BlockingWork {
  private BlockingWork() {}

  /**
   * Starts the work as a background task, which then calls exactly one of the two callbacks.
   *
   * @param name the task's name
   * @param done receives the result
   * @param failed receives any exception or error
   * @return the task; interrupt it to cancel the work
   */
  public static <T> BackgroundTask start(
      String name, Callable<T> work, Consumer<? super T> done, Consumer<Throwable> failed) {
    return BackgroundTask.start(
        name,
        () -> {
          T result;
          try {
            result = work.call();
          } catch (Exception | Error e) {
            failed.accept(e);
            return;
          }
          done.accept(result);
        });
  }
}
