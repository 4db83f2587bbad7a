package dev.matriarch.postgres.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Removes the System V segment of a killed server. Otherwise only the next server in the same
 * directory would remove it, and the kernel allows only 4096 segments.
 */
public final class KernelMemory {
  private static final int LINE_OF_KEY_AND_ID = 6;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private KernelMemory() {}

  /** To be called when the server is dead and its directory about to be deleted. */
  public static void release(Path dataDir) throws IOException {
    var pidFile = dataDir.resolve("postmaster.pid");
    if (Files.notExists(pidFile)) {
      return;
    }
    var lines = Files.readAllLines(pidFile);
    if (lines.size() > LINE_OF_KEY_AND_ID) {
      var keyAndId = lines.get(LINE_OF_KEY_AND_ID).strip().split(" +", -1);
      // A clean shutdown has removed it already.
      var _ =
          PgCommand.of(Optional.empty(), List.of("ipcrm", "--shmem-id", keyAndId[1]))
              .runToSuccess(TIMEOUT);
    }
  }
}
