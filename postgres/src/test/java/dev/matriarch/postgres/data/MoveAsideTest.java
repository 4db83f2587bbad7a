package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.Remains;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.testkit.Flushes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
class MoveAsideTest {
  private static final LocalDateTime NOW = LocalDateTime.of(2031, 2, 3, 4, 5, 6);
  private static final String SUFFIX = ".20310203T040506.diverged";

  @TempDir private Path root;
  private Path data;
  private Path wal;

  @BeforeEach
  void makeDataDirectoryWithItsLogElsewhere() throws IOException {
    root = root.toRealPath();
    data = Files.createDirectory(root.resolve("data"));
    wal = Files.createDirectory(root.resolve("wal"));
    Files.writeString(wal.resolve("000000010000000000000001"), "log");
    Files.writeString(data.resolve("PG_VERSION"), "15");
    Files.createSymbolicLink(data.resolve("pg_wal"), wal);
  }

  @Test
  void dataAndWalDirectoriesAreRenamedTogether() throws IOException {
    var place = root.resolve("data" + SUFFIX);
    assertThat(new MoveAside(data).run("diverged", NOW))
        .isEqualTo(new Outcome.Done("moved %s to %s".formatted(data, place)));
    assertThat(data).doesNotExist();
    assertThat(place.resolve("PG_VERSION")).hasContent("15");
    assertThat(place.resolve("pg_wal/000000010000000000000001")).hasContent("log");
    assertThat(place.resolve("pg_wal").toRealPath()).isEqualTo(root.resolve("wal" + SUFFIX));
    assertThat(wal).isEmptyDirectory();
  }

  @Test
  void aMoveThatAnEarlierReleaseLeftWithoutANoteIsCompleted() throws IOException {
    var place = Files.move(data, root.resolve("data" + SUFFIX));
    Files.move(wal, root.resolve("wal" + SUFFIX));
    Files.createDirectory(wal);

    assertThat(new Remains(data).moveAside("failed")).isInstanceOf(Outcome.Done.class);

    assertThat(place.resolve("pg_wal/000000010000000000000001")).hasContent("log");
    assertThat(wal).isEmptyDirectory();
  }

  @Test
  void theTablespaceOfOlderDataNeverReplacesAMissingOne() throws IOException {
    var space = linkTablespace();
    Files.move(space, Path.of(space + SUFFIX));

    new MoveAside(data).repairInterrupted();

    assertThat(space).doesNotExist();
  }

  private Path linkTablespace() throws IOException {
    var space = root.resolve("disk/tablespace");
    Files.createDirectories(space.resolve("PG_15_1"));
    Files.createSymbolicLink(Files.createDirectory(data.resolve("pg_tblspc")).resolve("1"), space);
    return space;
  }

  @Test
  void aNameThatIsTakenPreventsTheMove() throws IOException {
    Files.createDirectory(root.resolve("data" + SUFFIX));
    assertThat(new MoveAside(data).run("diverged", NOW))
        .isInstanceOfSatisfying(
            Outcome.Failed.class,
            failed -> assertThat(failed.reason()).contains("could not move", " aside: "));
    assertThat(data.resolve("PG_VERSION")).hasContent("15");
    assertThat(data.resolve("pg_wal/000000010000000000000001")).hasContent("log");
    assertThat(root.resolve("wal" + SUFFIX)).doesNotExist();
  }

  @Test
  void directoryOfARunningPostgresStays() throws Exception {
    try (var fixture = new PgFixture()) {
      var node = fixture.primary("running");
      assertThat(new MoveAside(node.dataDir()).run("diverged", NOW))
          .isInstanceOfSatisfying(
              Outcome.Failed.class,
              failed -> assertThat(failed.reason()).contains("PostgreSQL is running"));
      node.kill();
      assertThat(node.dataDir().resolve("postmaster.pid")).exists();
      assertThat(new MoveAside(node.dataDir()).run("diverged", NOW))
          .isInstanceOf(Outcome.Done.class);
    }
  }

  @Test
  void aTablespaceWhoseParentIsNotWritableIsAnObstacle() throws IOException {
    var space = linkTablespace();

    assertThat(LayoutRules.obstaclesToMove(DataLayout.of(data))).isEmpty();
    assertThat(LayoutRules.obstaclesToMove(DataLayout.of(data, it -> !it.endsWith("disk"))))
        .satisfiesExactly(it -> assertThat(it).contains("cannot rename " + space));
  }

  @Test
  void damagedPidFilePreventsTheMove() throws IOException {
    Files.writeString(data.resolve("postmaster.pid"), "nonsense");
    assertThat(new MoveAside(data).run("diverged", NOW)).isInstanceOf(Outcome.Failed.class);
    assertThat(data.resolve("PG_VERSION")).exists();
  }

  @Test
  void everyDirectoryWithAChangedNameOrLinkIsFlushed() throws IOException {
    linkTablespace();
    var place = root.resolve("data" + SUFFIX);

    assertThat(Flushes.during(() -> new MoveAside(data).run("diverged", NOW)))
        .contains(root, root.resolve("disk"), place, place.resolve("pg_tblspc"));
  }
}
