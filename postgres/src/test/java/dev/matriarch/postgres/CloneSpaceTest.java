package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CloneSpaceTest {
  @TempDir private Path folder = Path.of("");

  private void sparse(String name, long bytes) throws IOException {
    var path = folder.resolve(name);
    Files.createDirectories(path.resolveSibling(""));
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  private long moreThanIsFree() throws IOException {
    return Files.getFileStore(folder).getTotalSpace() + 1;
  }

  @Test
  void pathAndSizeOfWhatIsKeptAreReported() throws IOException {
    var data = folder.resolve("data");
    assertThat(CloneSpace.of(data)).isEmpty();
    sparse("data/base/1", 3 << 20);
    sparse("data/pg_wal/segment", 2 << 20);

    var space = CloneSpace.of(data).orElseThrow();

    assertThat(space.shortage()).isEmpty();
    assertThat(space.kept()).contains("(5 MB)", data.toRealPath() + ".<time>.replaced");
  }

  @Test
  void tablespacesNeedRoomAndOldWalDoesNot() throws IOException {
    var data = folder.resolve("data");
    sparse("data/pg_wal/segment", moreThanIsFree());
    assertThat(CloneSpace.of(data).orElseThrow().shortage()).isEmpty();

    sparse("tablespace/table", moreThanIsFree());
    var links = Files.createDirectory(data.resolve("pg_tblspc"));
    Files.createSymbolicLink(links.resolve("16384"), folder.resolve("tablespace"));

    assertThat(CloneSpace.of(data).orElseThrow().shortage())
        .hasValueSatisfying(it -> assertThat(it).startsWith("not enough disk space"));
  }

  @Test
  void aRunningCopyEndsBeforeItFillsASeparateWalDisk() throws IOException {
    var data = Files.createDirectory(folder.resolve("data"));
    var wal = folder.resolve("wal");
    try (var _ = TestMount.at(wal, 17)) {
      Files.createSymbolicLink(data.resolve("pg_wal"), wal);
      assertThat(CloneSpace.exhausted(data)).isEmpty();

      Files.write(wal.resolve("segment"), new byte[2 << 20]);

      assertThat(CloneSpace.exhausted(data))
          .hasValueSatisfying(it -> assertThat(it).contains("16 MB", "pg_wal"));
    }
  }
}
