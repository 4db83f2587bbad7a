package dev.matriarch.backup.repository;

import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.PgBackRestVersion;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** This host's pgBackRest, and what the operator has configured for it. All methods block. */
public final class InstalledPgBackRest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String VARIABLE = "PGBACKREST_";

  private InstalledPgBackRest() {}

  /**
   * Empty if the program is missing.
   *
   * @param user to switch to
   */
  public static Optional<PgBackRestVersion> version(Optional<String> user) {
    return switch (PgCommand.of(user, List.of("pgbackrest", "version")).runToSuccess(TIMEOUT)) {
      case Outcome.Done(var output) -> PgBackRestVersion.parse(output);
      case Outcome.Failed _ -> Optional.empty();
    };
  }

  /** See {@link PgBackRestVersion#refusal}. A missing program is not refused here. */
  public static Optional<String> refusal(
      Optional<String> user, BackupSettings.Repository repository, Optional<Integer> major) {
    return version(user).flatMap(it -> it.refusal(repository, major, operatorsOptions()));
  }

  /** The included files and the environment variables, in the form of a configuration file. */
  public static String operatorsOptions() {
    return BackupKey.allIncluded()
        + System.getenv().entrySet().stream()
            .filter(it -> it.getKey().startsWith(VARIABLE))
            .map(it ->
                "\n%s=%s"
                    .formatted(
                        it.getKey()
                            .substring(VARIABLE.length())
                            .toLowerCase(Locale.ROOT)
                            .replace('_', '-'),
                        it.getValue()))
            .collect(Collectors.joining());
  }
}
