package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;

/**
 * Makes the server read its configuration files again. It only sends the signal: who needs to know
 * that a value is in force asks the server.
 */
public record PgReload(Path dataDir) {
  public Outcome run() {
    return RunningPostmaster.find(dataDir)
        .filter(running -> running.process().signal(PosixCalls.SIGHUP))
        .<Outcome>map(running -> new Outcome.Done("sent a reload signal"))
        .orElseGet(() -> new Outcome.Failed("PostgreSQL is not running"));
  }
}
