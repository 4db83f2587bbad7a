package dev.matriarch.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.TestMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CloneSiteTest {
  @Test
  void eachDiskNeedsRoomForItsOwnPart(@TempDir Path folder) throws IOException {
    try (var disk = TestMount.at(folder.resolve("disk"), 3)) {
      var data = Files.createDirectory(folder.resolve("data"));
      var tables = Files.createDirectories(disk.path().resolve("space/PG_15_1"));
      Files.writeString(data.resolve("PG_VERSION"), "15\n");
      Files.write(data.resolve("large"), new byte[4 << 20]);
      Files.createSymbolicLink(
          Files.createDirectory(data.resolve("pg_tblspc")).resolve("7"),
          disk.path().resolve("space"));
      assertThat(CloneSite.of(data).problems(CloneSpace.sizes(data))).isEmpty();

      Files.write(tables.resolve("1"), new byte[2 << 20]);

      assertThat(CloneSite.of(data).problems(CloneSpace.sizes(data)))
          .singleElement()
          .asString()
          .contains("2 MB beside " + disk.path());
    }
  }
}
