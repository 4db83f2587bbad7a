package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;

/**
 * Sends SIGHUP to the postmaster. It does not wait, so callers that depend on a new value must
 * query the server.
 */
public record PgReload(Path dataDir) {
  public Outcome run() {
    return RunningPostmaster.find(dataDir)
        .filter(running -> running.process().signal(PosixCalls.SIGHUP))
        .<Outcome>map(running -> new Outcome.Done("sent a reload signal"))
        .orElseGet(() -> new Outcome.Failed("PostgreSQL is not running"));
  }
}
