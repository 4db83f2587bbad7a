package dev.matriarch.postgres.os;

import java.util.concurrent.Callable;
import java.util.function.Consumer;

/** Work that an actor must not wait for. Whoever began it always hears how it ended. */
public final class BlockingWork {
  private BlockingWork() {}

  /**
   * Begins the work on a virtual thread, which then calls exactly one of the two.
   *
   * @param name of the thread
   * @param done gets the result
   * @param failed gets whatever the work has thrown, errors too
   * @return the thread: an interrupt asks the work to end early
   */
  public static <T> Thread start(
      String name, Callable<T> work, Consumer<? super T> done, Consumer<Throwable> failed) {
    return Thread.ofVirtual()
        .name(name)
        .start(() -> {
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
