package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.guardian.GuardianHome;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The member's postmaster, if its data directory no longer shows it: the directory or the lock file
 * was deleted, moved or made unreadable. The guardian still knows the process.
 */
public record DisplacedPostmaster(Path dataDir, ProcessId process) {

  /**
   * A postmaster that is starting or exiting has no lock file either, but then it has no children
   * other than the logger.
   */
  public static Optional<DisplacedPostmaster> find(GuardianHome home) {
    var dataDir = home.dataDir();
    return Guardian.postmasterOf(home.controlDir())
        .filter(_ -> RunningPostmaster.find(dataDir).isEmpty())
        .filter(it -> ServerProcesses.eachChild(it).anyMatch(ServerProcesses::hasTitle))
        .filter(_ -> RunningPostmaster.find(dataDir).isEmpty())
        .map(it -> new DisplacedPostmaster(dataDir, it));
  }

  /** False if the file is merely unreadable, which may pass. */
  public boolean hasLostLockFile() {
    return PidFile.isGone(dataDir);
  }

  /** An immediate stop. Orphans could not be found by the directory, so they are listed first. */
  public Outcome stop(Duration timeout) {
    var children = ServerProcesses.eachChild(process).filter(ServerProcesses::hasTitle).toList();
    var outcome = new PgStop(dataDir, PgStop.Mode.IMMEDIATE, timeout).stop(process);
    children.forEach(it -> it.signal(PosixCalls.SIGKILL));
    return ServerProcesses.awaitEnd(children, timeout).stream()
        .filter(it -> !it.isStuckInKernel())
        .findFirst()
        .<Outcome>map(
            it -> new Outcome.Failed("process %d did not exit after SIGKILL".formatted(it.pid())))
        .orElse(outcome);
  }
}
