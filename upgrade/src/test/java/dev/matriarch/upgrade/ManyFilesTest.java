package dev.matriarch.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestPlace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dupgrade.files=1000000} runs it with more files, and the same heap. */
@Tag("upgrade")
class ManyFilesTest {
  @Test
  void theHeapDoesNotGrowWithTheNumberOfFiles() throws IOException {
    var folder = TestPlace.directory("matriarch-actors");
    try {
      var files = System.getProperty("upgrade.files", "100000");
      var smallHeap = Map.of("_JAVA_OPTIONS", "-Xmx10m");
      assertThat(ChildJvm.run(RoundTrip.class, smallHeap, List.of(folder.toString(), files)))
          .isEqualTo(files);
    } finally {
      UpgradeDirectories.delete(folder);
    }
  }

  /** Every fourth file is a catalog, which is copied and packed. */
  static final class RoundTrip {
    private RoundTrip() {}

    static void main(String[] arguments) throws IOException {
      var data = Path.of(arguments[0], "data");
      Files.createDirectories(data.resolve("pg_wal"));
      Files.createDirectories(data.resolve("base/5"));
      Files.writeString(data.resolve("PG_VERSION"), "15\n");
      var directories = new UpgradeDirectories(data, ".20270314T020000.upgrade");
      directories.createDirectory(directories.work());
      var snapshot = new Snapshot(directories);
      try (var index = snapshot.index()) {
        for (var i = Integer.parseInt(arguments[1]); i > 0; i--) {
          Files.createFile(data.resolve("base/5/" + i));
          if (i % 4 != 0) {
            index.put("base/5/" + i, "");
          }
        }
      }
      snapshot.create(ParcelTest.STOPPED);
      Files.move(snapshot.path(), directories.next());
      new Parcel(directories).pack(snapshot);
      UpgradeDirectories.delete(directories.next());
      new Parcel(directories).unpack();
      try (var files = Files.list(directories.next().resolve("base/5"))) {
        System.out.println(files.count());
      }
    }
  }
}
