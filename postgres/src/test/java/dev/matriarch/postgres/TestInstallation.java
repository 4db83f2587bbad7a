package dev.matriarch.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The {@code libexec} directory of an installation, for tests that run before it is built. */
final class TestInstallation {
  /** The directory of the compiled commit guards. */
  static final Path COMMIT_GUARDS =
      TestPrograms.unpacked("commit-guard", "" + TestPrograms.BINARIES.version().major());

  /** The guardian, with the commit guards beside it. */
  static final Path GUARDIAN = install();

  private TestInstallation() {}

  private static Path install() {
    try {
      var libexec = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "libexec");
      libexec.toFile().deleteOnExit();
      Files.createSymbolicLink(libexec.resolve(CommitGuard.DIRECTORY), COMMIT_GUARDS)
          .toFile()
          .deleteOnExit();
      var guardian = guardianIn(libexec);
      guardian.toFile().deleteOnExit();
      return guardian;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Path guardianIn(Path libexec) throws IOException {
    return Files.createSymbolicLink(libexec.resolve("guardian"), TestInstance.GUARDIAN);
  }
}
