package dev.matriarch.app.setup.folder;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.testkit.Flushes;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
class PrivateFilesTest {
  @Test
  void newNamesAreFlushed(@TempDir Path root) throws IOException {
    var files = new PrivateFiles().put(root.resolve("main/node1/member.key"), "key");

    assertThat(Flushes.during(files::write))
        .contains(root, root.resolve("main"), root.resolve("main/node1"));
  }
}
