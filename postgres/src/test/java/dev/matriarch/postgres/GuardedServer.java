package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PostmasterOptions;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A primary with its own copy of the commit guard, which a test may damage. */
final class GuardedServer implements AutoCloseable {
  final TestHost host;
  final PostgresHost postgres;
  final Path library;
  private final String major;

  GuardedServer(String major) throws IOException {
    this.major = major;
    var programs = TestPrograms.unpacked("postgresql", major);
    // Not in memory, which is often mounted with noexec.
    host = new TestHost("a", Files.createTempDirectory("matriarch-guard"), "", "", "", programs);
    var libexec = Files.createDirectory(host.root().resolve("libexec"));
    library = file(libexec.resolve(CommitGuard.DIRECTORY), major);
    Files.createDirectories(library.resolveSibling(""));
    install();
    var guardian = TestInstallation.guardianIn(libexec);
    postgres = new PostgresHost(() -> host.agent, HostResources.of(() -> host.agent, guardian));
    PgFixture.assertDone(postgres.initialise(dynamic(Map.of()), GuardedServer::deadline, _ -> {}));
  }

  /** The library as it was compiled for this version. */
  static Path compiled(String major) {
    return file(TestPrograms.unpacked("commit-guard", major), major);
  }

  private static Path file(Path directory, String major) {
    return directory.resolve(major).resolve(PostmasterOptions.COMMIT_GUARD);
  }

  /** Replaces the file as a package manager does. */
  void install() throws IOException {
    Files.deleteIfExists(library);
    Files.copy(compiled(major), library);
  }

  static DynamicSettings dynamic(Map<String, String> parameters) {
    var postgresql = Map.of("parameters", parameters);
    return DynamicSettingsReader.read(
            Map.of("synchronous_mode", "quorum", "postgresql", postgresql))
        .settings();
  }

  Outcome restart(DynamicSettings dynamic) {
    PgFixture.assertDone(postgres.stop(false));
    return postgres.startPrimary(dynamic, StandbyNames.NONE, GuardedServer::deadline, _ -> {});
  }

  private static long deadline() {
    return HostClock.bootMillis() + 600_000;
  }

  @Override
  public void close() throws IOException {
    host.close();
  }
}
