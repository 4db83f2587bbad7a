package dev.matriarch.postgres;

import static dev.matriarch.postgres.PgFixture.assertDone;

import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cleanly stopped data directory, created once per JVM because initdb takes longer than most
 * tests. Its copies share a system identifier, so any of them can be a standby of any other.
 */
record PgTemplate(Path dataDir) {
  private static @Nullable PgTemplate withRoles;
  private static @Nullable PgTemplate small;

  /** The template with the agents' roles and passwords. */
  static synchronized PgTemplate get() throws Exception {
    if (withRoles == null) {
      var node = untilExit().newPrimary("template");
      node.stop();
      withRoles = new PgTemplate(node.dataDir());
    }
    return withRoles;
  }

  /** The template with trust authentication and WAL segments of 1 MB. */
  static synchronized PgTemplate small() throws IOException {
    if (small == null) {
      var data = untilExit().node("template").dataDir();
      TestInstance.run(
          PgFixture.OS_USER,
          TestPrograms.BINARIES.program("initdb"),
          "--pgdata=" + data,
          "--username=postgres",
          "--auth=trust",
          "--data-checksums",
          "--no-sync",
          "--wal-segsize=1");
      small = new PgTemplate(data);
    }
    return small;
  }

  private static PgFixture untilExit() throws IOException {
    var fixture = new PgFixture();
    PgFixture.OPEN.remove(fixture);
    Runnable close =
        () -> {
          try {
            fixture.close();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    Runtime.getRuntime().addShutdownHook(new Thread(close));
    return fixture;
  }

  void copyTo(Path target) {
    assertDone(
        PgCommand.of(
                PgFixture.OS_USER,
                List.of("cp", "--archive", "--reflink=auto", dataDir.toString(), target.toString()))
            .runToSuccess(PgFixture.PATIENCE));
  }

  /** Also copies the configuration files of {@code like}, as a base backup would. */
  void copyTo(Path target, Path like) throws IOException {
    copyTo(target);
    try (var files = Files.newDirectoryStream(like, "*.conf")) {
      for (var file : files) {
        var copy = target.resolve(file.getFileName());
        Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
        PgFixture.own(copy);
      }
    }
  }
}
