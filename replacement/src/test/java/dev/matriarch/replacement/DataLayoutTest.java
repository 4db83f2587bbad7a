package dev.matriarch.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataLayoutTest {
  @Test
  void aTablespaceWhoseParentIsNotWritableIsAnObstacle(@TempDir Path root) throws IOException {
    var tablespace = Files.createDirectories(root.resolve("srv/fast")).toRealPath();
    var data = root.resolve("data");
    var links = Files.createDirectories(data.resolve("pg_tblspc"));
    Files.createSymbolicLink(links.resolve("16400"), tablespace);

    assertThat(DataLayout.obstacle(data, _ -> true)).isEmpty();
    assertThat(DataLayout.obstacle(data, it -> !it.endsWith("srv")).orElseThrow())
        .contains("cannot rename " + tablespace);
  }
}
