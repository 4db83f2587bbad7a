package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/** The programs of one PostgreSQL. */
public record PostgresPrograms(Path folder) {
  private static final Path INSTALLED = Path.of("/usr/lib/postgresql");

  /**
   * Those that clusters use if nobody says otherwise: in the folder that the system property {@code
   * tests.postgresql} names, or of the newest version that is installed.
   */
  public static PostgresPrograms usual() {
    var named = System.getProperty("tests.postgresql", "");
    return new PostgresPrograms(named.isEmpty() ? newest() : Path.of(named));
  }

  /**
   * Those of a major version, which are fetched if they are not installed.
   *
   * @throws IllegalStateException if they cannot be had, with the reason
   */
  public static PostgresPrograms of(int version) {
    return of(Integer.toString(version));
  }

  /** As {@link #of(int)}; also of a minor version, such as 16.10. */
  public static PostgresPrograms of(String version) {
    return new PostgresPrograms(Unpacked.path("postgresql", version));
  }

  private static Path newest() {
    try (var versions = Files.list(INSTALLED)) {
      return versions
          .filter(it -> Files.isExecutable(it.resolve("bin/pg_rewind")))
          .max(Comparator.comparingInt(it -> Integer.parseInt(it.getFileName().toString())))
          .orElseThrow(() -> new IllegalStateException("install PostgreSQL's server packages"))
          .resolve("bin");
    } catch (IOException e) {
      throw new UncheckedIOException("install PostgreSQL's server packages", e);
    }
  }

  /** The path of one of them. */
  public String path(String program) {
    return folder.resolve(program).toString();
  }

  /** As PostgreSQL writes it, 15.18 for example. */
  public String version() {
    return OsProcess.require(List.of(path("postgres"), "--version"))
        .replaceFirst("^.*PostgreSQL[^0-9]*([0-9.]+).*\\s*$", "$1")
        .strip();
  }
}
