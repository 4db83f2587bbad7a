package dev.matriarch.replacement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.postgres.data.MoveAside;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The WAL directory and the tablespace location also have files of the operator. */
class DeletionTest {
  private static final String SUFFIX = ".20270314T020000.replaced";
  private static final String SEGMENT = "000000010000000000000001";

  @TempDir private Path folder;
  private Path data;

  @BeforeEach
  void createData() throws IOException {
    data = folder.resolve("data");
    for (var name :
        List.of(
            "data/PG_VERSION",
            "wal/" + SEGMENT,
            "wal/archive_status/x.done",
            "wal/notes",
            "space/PG_15_7/5/1",
            "space/PG_15_6/5/1",
            "space/PG_13_1/5/1",
            "space/dumps/2025.sql")) {
      Files.createDirectories(folder.resolve(name).getParent());
      Files.writeString(folder.resolve(name), "15\n");
    }
    var control = new byte[16];
    ByteBuffer.wrap(control).order(ByteOrder.nativeOrder()).putInt(12, 7);
    Files.write(Files.createDirectory(data.resolve("global")).resolve("pg_control.old"), control);
    Files.createSymbolicLink(data.resolve("pg_wal"), folder.resolve("wal"));
    Files.createSymbolicLink(
        Files.createDirectory(data.resolve("pg_tblspc")).resolve("1"), folder.resolve("space"));
  }

  @Test
  void theCheckNamesForeignFiles() throws IOException {
    assertThat(String.join("\n", LayoutRules.obstaclesToRestore(DataLayout.of(data))))
        .hasLineCount(2)
        .contains(": notes.", ": PG_13_1, PG_15_6, dumps.");
  }

  @Test
  void theCheckNamesMountPointsAtAndInTheDirectories() throws IOException {
    try (var wal = TestMount.at(folder.resolve("wal"), 1);
        var inner = TestMount.at(data.resolve("a disk"), 1)) {
      assertThat(String.join("\n", LayoutRules.obstaclesToRestore(DataLayout.of(data))))
          .contains(
              wal.path() + " is a mount point, and cannot",
              inner.path() + " is a mount point, and would");
    }
  }

  @Test
  void onlyTheFilesOfTheClusterAreListedAndDeleted() throws IOException {
    var deletion = Deletion.of(moveAside(), data);
    assertThat(deletion.deleted())
        .containsExactly(old("data"), old("wal"), old("space").resolve("PG_15_7"));

    MoveAside.discard(deletion.directory());

    assertThat(deletion.kept()).hasSize(4).allMatch(Files::exists);
    assertThat(old("space").resolve("dumps/2025.sql")).exists();
    assertThat(List.of(old("data"), old("wal").resolve(SEGMENT), old("space").resolve("PG_15_7")))
        .allMatch(Files::notExists);
  }

  @Test
  void everyPathMustBeNamedAndNoOther() throws IOException {
    var all = List.of(Deletion.of(moveAside(), data));
    var names = all.getFirst().deleted().stream().map(Path::toString).toList();

    assertThat(Deletion.named(all, names)).isEqualTo(all);
    assertThatThrownBy(() -> Deletion.named(all, names.subList(0, 1)))
        .hasMessageContaining("was not named");
    assertThatThrownBy(() -> Deletion.named(all, List.of(data.toString())))
        .hasMessageContaining("is not data");
  }

  @Test
  void aDirectoryThatIsInUseOrHasAMountIsRefused() throws IOException {
    var old = moveAside();
    Files.createSymbolicLink(data.resolve("pg_wal"), old("wal"));
    assertThatThrownBy(() -> Deletion.of(old, data)).hasMessageContaining("uses");

    try (var _ = TestMount.at(old.resolve("backups"), 1)) {
      assertThatThrownBy(() -> Deletion.of(old, data)).hasMessageContaining("Unmount it");
    }
  }

  private Path moveAside() throws IOException {
    StepFailure.unless(new MoveAside(data).run("replaced", LocalDateTime.of(2027, 3, 14, 2, 0)));
    Files.createDirectory(data);
    return old("data");
  }

  private Path old(String name) {
    return folder.resolve(name + SUFFIX);
  }
}
