package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySwapTest {
  private static final String USER = System.getProperty("user.name");

  @TempDir private Path folder = Path.of("");
  private Path data = Path.of("");

  @BeforeEach
  void createData() throws IOException {
    data = directory("data", 15);
    Files.createDirectory(folder.resolve("control"));
  }

  @Test
  void onlyADataDirectoryBesideTheCurrentOneIsTaken() throws IOException {
    var nested = directory("other/data", 15);
    Files.createSymbolicLink(folder.resolve("link"), nested);
    for (var name : List.of("other/data", nested.toString(), "data", "..", "/", "", "a\0b")) {
      assertThat(problem(name)).as(name).contains("must be beside");
    }
    for (var name : List.of("link", "other", "missing")) {
      assertThat(problem(name)).as(name).contains("is not a data directory");
    }
    var fit = directory("fit", 15);
    assertThat(problem(fit.toString())).isEmpty();
    assertThat(swap("fit").problem("another").orElseThrow()).contains("must be owned by another");
  }

  @Test
  void anInterruptedSwapIsCompletedAndAFinishedOneIsRecognized() throws IOException {
    directory("new", 17);
    new MoveAside(data).run("replaced", LocalDateTime.of(2027, 3, 14, 2, 0));
    assertThat(swap("new").isDone()).isFalse();
    assertThat(problem("new")).isEmpty();

    swap("new").run();

    assertThat(data.resolve("PG_VERSION")).hasContent("17");
    assertThat(new MoveAside(data).earlier())
        .containsExactly(folder.resolve("data.20270314T020000.replaced"));
    assertThat(swap("new").isDone()).isTrue();
    assertThat(swap("typo").isDone()).isFalse();
  }

  @Test
  void theWalAndTablespacesOfDataThatWasMovedAsideGetTheirPathsBack() throws IOException {
    link(data, "pg_wal", "wal", "old");
    link(data, "pg_tblspc/1", "space", "PG_15_1");
    new MoveAside(data).run("replaced", LocalDateTime.of(2020, 1, 1, 0, 0));
    directory("data", 17);
    link(data, "pg_wal", "wal", "new");
    link(data, "pg_tblspc/1", "space", "PG_17_1");
    assertThat(problem("data.20200101T000000.replaced")).isEmpty();

    swap("data.20200101T000000.replaced").run();

    assertThat(Files.readSymbolicLink(data.resolve("pg_wal"))).isEqualTo(folder.resolve("wal"));
    assertThat(Files.readSymbolicLink(data.resolve("pg_tblspc/1")))
        .isEqualTo(folder.resolve("space"));
    assertThat(List.of(data.resolve("pg_wal/old"), data.resolve("pg_tblspc/1/PG_15_1")))
        .allMatch(Files::exists);
    var aside = new MoveAside(data).earlier().getFirst();
    assertThat(List.of(aside.resolve("pg_wal/new"), aside.resolve("pg_tblspc/1/PG_17_1")))
        .allMatch(Files::exists);
  }

  @Test
  void aTablespaceIsSharedOnlyBetweenVersions() throws IOException {
    link(data, "pg_tblspc/1", "space", "PG_15_1");
    link(directory("copy", 15), "pg_tblspc/1", "space", "PG_15_1");
    assertThat(problem("copy")).contains("uses too");

    link(directory("new", 17), "pg_tblspc/1", "space", "PG_17_1");
    assertThat(problem("new")).isEmpty();
    swap("new").run();

    assertThat(data.resolve("pg_tblspc/1/PG_17_1")).exists();
    assertThat(new MoveAside(data).earlier().getFirst().resolve("pg_tblspc/1/PG_15_1")).exists();
  }

  private void link(Path directory, String link, String target, String content) throws IOException {
    Files.createDirectories(folder.resolve(target).resolve(content));
    Files.createSymbolicLink(directory.resolve(link), folder.resolve(target));
  }

  private Path directory(String name, int major) throws IOException {
    var directory = folder.resolve(name);
    Files.createDirectories(directory.resolve("pg_tblspc"));
    Files.writeString(directory.resolve("PG_VERSION"), major + "\n");
    return Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
  }

  private String problem(String name) throws IOException {
    return swap(name).problem(USER).orElse("");
  }

  private DirectorySwap swap(String name) {
    return new DirectorySwap(data, folder.resolve("control"), name);
  }
}
