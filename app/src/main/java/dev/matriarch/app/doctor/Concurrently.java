package dev.matriarch.app.doctor;

import dev.matriarch.postgres.os.BackgroundTask;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Runs network checks side by side, so that their timeouts do not add up. */
final class Concurrently {

  private Concurrently() {}

  static <T, R> List<R> map(Collection<T> inputs, Function<T, R> check) {
    var running =
        inputs.stream()
            .map(it ->
                CompletableFuture.supplyAsync(
                    () -> check.apply(it), BackgroundTask.executor("doctor")))
            .toList();
    try {
      return running.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
