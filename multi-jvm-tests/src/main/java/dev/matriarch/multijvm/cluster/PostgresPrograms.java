package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/** The binaries of one PostgreSQL version. */
public record PostgresPrograms(Path folder) {
  private static final String PROPERTY = "tests.postgresql";
  private static final Path INSTALLED = Path.of("/usr/lib/postgresql");

  /**
   * The default binaries: those in the system property {@code tests.postgresql}, or else the newest
   * installed version.
   */
  public static PostgresPrograms usual() {
    var named = System.getProperty(PROPERTY, "");
    return new PostgresPrograms(named.isEmpty() ? newest() : Path.of(named));
  }

  /**
   * The binaries of a major version, downloaded if necessary.
   *
   * @throws IllegalStateException if they are unavailable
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

  /** Makes these the {@link #usual} binaries of this process. */
  public void makeUsual() {
    System.setProperty(PROPERTY, folder.toString());
  }

  public String path(String program) {
    return folder.resolve(program).toString();
  }

  /** The version, such as 15.18. */
  public String version() {
    return OsProcess.require(List.of(path("postgres"), "--version"))
        .replaceFirst("^.*PostgreSQL[^0-9]*([0-9.]+).*\\s*$", "$1")
        .strip();
  }
}
