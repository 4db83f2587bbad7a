package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads a standby whose {@code primary_conninfo} has changed, and makes sure that its WAL
 * receiver ends.
 *
 * <p>PostgreSQL restarts the receiver only if replay is reading from the stream at that moment
 * (xlogrecovery.c, StartupRequestWalReceiverRestart). At the end of a timeline it reads from the
 * archive while the receiver waits, and then continues on the old connection.
 */
public record UpstreamReload(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(UpstreamReload.class);
  private static final Duration ENDS_WITHIN = Duration.ofSeconds(2);

  /** Does not wait for the receiver. */
  public Outcome run() {
    var outdated =
        RunningPostmaster.find(dataDir).stream()
            .flatMap(it -> ServerProcesses.walReceivers(it.process()).stream())
            .toList();
    var outcome = new PgReload(dataDir).run();
    outdated.forEach(it -> BackgroundTask.start("outdated-receiver", () -> end(it)));
    return outcome;
  }

  private static void end(ProcessId receiver) {
    try {
      if (!ProcessExit.await(receiver, ENDS_WITHIN)) {
        LOG.info("terminating the WAL receiver, which still uses the previous primary_conninfo");
        receiver.signal(PosixCalls.SIGTERM);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
