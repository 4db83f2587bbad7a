package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Makes a running standby start its missing WAL receiver now, instead of after {@code
 * wal_retrieve_retry_interval}. A signal ends that wait (xlogrecovery.c,
 * WaitForWALToBecomeAvailable). Not thread-safe.
 */
public final class WalReceiverWakeUp {
  private Optional<CompletableFuture<ProcessId>> exit = Optional.empty();

  /**
   * Wakes the startup process if there is no WAL receiver.
   *
   * @return a future for the exit of the current receiver; empty if there is none yet
   */
  public Optional<CompletableFuture<ProcessId>> ifMissing(ProcessId postmaster) {
    exit =
        exit.filter(it -> !it.isDone())
            .or(() ->
                ServerProcesses.walReceivers(postmaster).stream()
                    .findFirst()
                    .map(ProcessExit::watch));
    if (exit.isEmpty()) {
      ServerProcesses.wakeReplay(postmaster);
    }
    return exit;
  }

  /** Ends this receiver, even a suspended one. PostgreSQL starts another. */
  public static void reconnect(ProcessId postmaster, int pid) {
    for (var receiver : ServerProcesses.walReceivers(postmaster)) {
      if (receiver.pid() == pid) {
        receiver.signal(PosixCalls.SIGTERM);
        receiver.signal(PosixCalls.SIGCONT);
      }
    }
  }
}
