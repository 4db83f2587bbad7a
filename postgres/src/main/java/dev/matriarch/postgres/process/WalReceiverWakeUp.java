package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Has a running standby without a WAL receiver start one now. By itself it tries again after {@code
 * wal_retrieve_retry_interval}; a signal ends that wait (xlogrecovery.c,
 * WaitForWALToBecomeAvailable). For one thread at a time.
 */
public final class WalReceiverWakeUp {
  private Optional<CompletableFuture<ProcessId>> exit = Optional.empty();

  /**
   * Looks whether there is a receiver, and calls for one if not.
   *
   * @return completed when the receiver that is there ends; empty: there is none yet
   */
  public Optional<CompletableFuture<ProcessId>> ifMissing(ProcessId postmaster) {
    exit =
        exit.filter(it -> !it.isDone())
            .or(() ->
                ServerProcesses.walReceivers(postmaster).stream()
                    .findFirst()
                    .map(ProcessExit::watch));
    if (exit.isEmpty()) {
      var _ = ServerProcesses.wakeReplay(postmaster);
    }
    return exit;
  }
}
