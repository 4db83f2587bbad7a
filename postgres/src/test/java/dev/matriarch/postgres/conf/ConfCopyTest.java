package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.testkit.Flushes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
class ConfCopyTest {
  @Test
  void theCopyForANewVersionIsFlushed(@TempDir Path root) throws IOException {
    var etc = root.resolve("etc/postgresql");
    Files.createFile(Files.createDirectories(etc.resolve("17/main/conf.d")).resolve("own.conf"));
    Files.createFile(etc.resolve("17/main/postgresql.conf"));
    var location = new ConfLocation(root, etc.resolve("17/main"), Optional.empty());

    assertThat(Flushes.during(() -> location.copyForVersion(18)))
        .map(it -> etc.relativize(it).toString())
        .contains("", "18", "18/main", "18/main/conf.d", "18/main/conf.d/own.conf");
  }
}
