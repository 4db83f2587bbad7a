package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

class PgBinariesTest {
  @TempDir private Path root;

  private Path install(String directory, String version) throws IOException {
    var bin = Files.createDirectories(root.resolve(directory));
    for (var name : List.of("postgres", "initdb", "pg_controldata", "pg_basebackup", "pg_rewind")) {
      Files.writeString(
          bin.resolve(name), "#!/bin/sh\necho \"" + name + " (PostgreSQL) " + version + "\"\n");
      Files.setPosixFilePermissions(
          bin.resolve(name), PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    return bin;
  }

  private PgBinaries.Search find(Optional<Path> configured, Optional<Integer> major) {
    return PgBinaries.find(configured, major, root, Optional.of("relative:/nonexistent"));
  }

  private static PgBinaries found(PgBinaries.Search search) {
    return switch (search) {
      case PgBinaries.Search.Found(var binaries) -> binaries;
      case PgBinaries.Search.Missing(var reason) -> throw new AssertionError(reason);
    };
  }

  private static String missing(PgBinaries.Search search) {
    return switch (search) {
      case PgBinaries.Search.Found(var binaries) -> throw new AssertionError(binaries.toString());
      case PgBinaries.Search.Missing(var reason) -> reason;
    };
  }

  @Test
  @EnabledIfSystemProperty(named = "user.name", matches = "root")
  void rootDoesNotRunABinaryThatPostgresCanChange() throws IOException {
    var bin = install("bin", "15.$(id -u)");
    Files.setAttribute(root, "unix:mode", 0755);
    assertThat(found(find(Optional.of(bin), Optional.empty())).version())
        .isEqualTo(new PgVersion(15, 0));

    Files.setAttribute(bin, "unix:mode", 0777);
    assertThat(found(find(Optional.of(bin), Optional.empty())).version())
        .isGreaterThan(new PgVersion(15, 0));
  }

  @Test
  void theNewestVersionOfTheUsualPlacesWins() throws IOException {
    install("usr/lib/postgresql/9.6/bin", "9.6.24");
    install("usr/lib/postgresql/15/bin", "15.13 (Debian 15.13-0+deb12u1)");
    var newest = install("usr/pgsql-18/bin", "18beta1");

    assertThat(found(find(Optional.empty(), Optional.empty())))
        .isEqualTo(new PgBinaries(newest, new PgVersion(18, 0)));
  }

  @Test
  void theDataDirectorysVersionIsTaken() throws IOException {
    var fifteen = install("usr/lib/postgresql/15/bin", "15.13");
    install("usr/lib/postgresql/17/bin", "17.5");

    assertThat(found(find(Optional.empty(), Optional.of(15))))
        .isEqualTo(new PgBinaries(fifteen, new PgVersion(15, 13)));
    assertThat(missing(find(Optional.empty(), Optional.of(16))))
        .contains("PostgreSQL 16", "has version 15.13", "Install the package postgresql-16");
  }

  @Test
  void aConfiguredDirectoryIsTheOnlyOne() throws IOException {
    install("usr/lib/postgresql/17/bin", "17.5");
    var partial = install("opt/pg/bin", "17.5");
    Files.delete(partial.resolve("pg_rewind"));

    assertThat(missing(find(Optional.of(partial), Optional.empty())))
        .contains("postgresql.bin_dir is " + partial, "does not contain pg_rewind");
    assertThat(missing(find(Optional.of(root.resolve("none")), Optional.empty())))
        .contains("does not contain postgres, initdb");
  }

  @Test
  void aConfiguredDirectoryOfAnotherVersionIsReplacedByThatOfTheDatasVersion() throws IOException {
    var usual = install("usr/lib/postgresql/17/bin", "17.6");
    var old = install("opt/pg-15/bin", "15.12");
    assertThat(found(find(Optional.of(old), Optional.of(17))).directory()).isEqualTo(usual);

    var renumbered = install("opt/pg-17/bin", "17.5");
    assertThat(found(find(Optional.of(old), Optional.of(17))).directory()).isEqualTo(renumbered);
    Files.delete(old.resolve("postgres"));
    assertThat(found(find(Optional.of(old), Optional.of(17))).directory()).isEqualTo(renumbered);

    Files.delete(renumbered.resolve("pg_rewind"));
    assertThat(missing(find(Optional.of(renumbered), Optional.of(17))))
        .as("an incomplete one of the right version")
        .contains("does not contain pg_rewind");
  }

  @Test
  void theErrorForMissingBinariesSaysWhatToInstall() {
    assertThat(missing(find(Optional.empty(), Optional.empty())))
        .contains("Install the package postgresql ", "postgresql.bin_dir");
  }

  @Test
  void theRealProgramsAreFound() {
    assertThat(TestInstance.BINARIES.version().major()).isGreaterThanOrEqualTo(12);
    assertThat(PgVersion.majorOf(root)).isEmpty();
  }

  @Test
  void aVersionThatCannotBeUsedIsNotTaken() throws IOException {
    install("usr/lib/postgresql/12/bin", "12.22");

    assertThat(missing(find(Optional.empty(), Optional.empty())))
        .contains("has version 12.22, older than 13", "Install the package postgresql ");
    assertThat(missing(find(Optional.empty(), Optional.of(12))))
        .contains("the data directory belongs to PostgreSQL 12", "Upgrade it with pg_upgrade");
  }
}
