package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The PostgreSQL that the tests run. */
public final class TestPrograms {
  /**
   * The binaries in the directory given by the system property {@code tests.postgresql}, or else
   * the newest installed version.
   */
  public static final PgBinaries BINARIES =
      switch (PgBinaries.find(
          Optional.of(System.getProperty("tests.postgresql", ""))
              .filter(it -> !it.isEmpty())
              .map(Path::of),
          Optional.empty())) {
        case PgBinaries.Search.Found(var binaries) -> binaries;
        case PgBinaries.Search.Missing(var reason) -> throw new IllegalStateException(reason);
      };

  /** The features of this version, for tests whose expectations depend on them. */
  public static final ServerTraits TRAITS = BINARIES.version().traits();

  private TestPrograms() {}

  /** The default PostgreSQL, or for an old pgBackRest the one of the same Debian release. */
  public static Path forPgBackRest(String version) {
    return switch (version) {
      case "2.33" -> unpacked("postgresql", "13");
      case "2.45" -> unpacked("postgresql", "15");
      default -> BINARIES.directory();
    };
  }

  /** The path that a script of {@code deploy/lib} prints for this version of a program. */
  public static Path unpacked(String program, String version) {
    var script = Path.of("../deploy/lib/%s.sh".formatted(program)).toAbsolutePath().toString();
    return switch (PgCommand.of(Optional.empty(), List.of(script, version))
        .runToSuccess(Duration.ofMinutes(10))) {
      case Outcome.Done(var path) -> Path.of(path);
      case Outcome.Failed(var reason) -> throw new IllegalStateException(reason);
    };
  }
}
