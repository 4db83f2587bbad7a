package dev.matriarch.app.doctor;

import dev.matriarch.postgres.os.PgCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The operating system user of the agent. Permissions are tested as that user, because root passes
 * every test.
 *
 * @param switchTo empty for the user of this process
 */
public record AgentUser(Optional<String> switchTo) {
  public static final AgentUser OWN = new AgentUser(Optional.empty());

  static final Duration TIMEOUT = Duration.ofSeconds(10);

  String name() {
    return switchTo.orElseGet(() -> System.getProperty("user.name"));
  }

  /** Whether this process can act as that user. */
  public boolean isUsable() {
    return succeeds("true");
  }

  boolean canRead(Path path) {
    return succeeds("test", "-r", path.toAbsolutePath().toString());
  }

  boolean canWrite(Path path) {
    return succeeds("test", "-w", path.toAbsolutePath().toString());
  }

  private boolean succeeds(String... argv) {
    return PgCommand.of(switchTo, List.of(argv)).run(TIMEOUT) instanceof PgCommand.Result.Exited it
        && it.code() == 0;
  }
}
