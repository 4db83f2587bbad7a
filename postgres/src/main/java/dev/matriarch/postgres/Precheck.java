package dev.matriarch.postgres;

import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A check before a restart or a clone, whether an operator or the agent wants it. */
public final class Precheck {

  private static final long TIMEOUT_SECONDS = 15;

  private Precheck() {}

  /** Passes on why PostgreSQL would not start again, if a reason is known. */
  public static void ofRestart(
      PostgresHost host, DynamicSettings settings, Consumer<Optional<String>> then) {
    begin("start-check", () -> new StartCheck(host).ofRestart(settings), then);
  }

  /** A check that fails, or hangs with the disk, finds nothing and does not hold up the work. */
  public static <T> void begin(
      String name, Callable<Optional<T>> check, Consumer<Optional<T>> then) {
    var found = new CompletableFuture<Optional<T>>();
    BlockingWork.start(name, check, found::complete, _ -> found.complete(Optional.empty()));
    var _ =
        found
            .completeOnTimeout(Optional.empty(), TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .thenAccept(then);
  }
}
