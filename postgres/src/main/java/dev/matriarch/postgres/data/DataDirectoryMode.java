package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * PostgreSQL starts only if its data directory has the mode 700 or 750. Volume drivers and
 * configuration management widen it on all members at once, which shows only at the next start.
 */
public record DataDirectoryMode(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryMode.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The permissions, if PostgreSQL refuses them. */
  public Optional<String> excessive() throws IOException {
    return Optional.of(PosixFilePermissions.toString(Files.getPosixFilePermissions(dataDir)))
        .filter(it -> !it.matches("....-.---"));
  }

  /** Runs as the owner, who could replace the directory with a link. */
  public void restrict(OsUser owner) {
    try {
      var mode = excessive();
      var chmod = List.of("chmod", "g-w,o-rwx", dataDir.toString());
      if (mode.isPresent()
          && new PgCommand(owner.switchTo(), chmod, owner.environment()).runToSuccess(TIMEOUT)
              instanceof Outcome.Done) {
        LOG.warn(
            "restricted the permissions {} of {}, as PostgreSQL requires", mode.get(), dataDir);
      }
    } catch (IOException _) {
      // The start names the cause.
    }
  }
}
