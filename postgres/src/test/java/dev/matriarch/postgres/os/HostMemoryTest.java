package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostMemoryTest {
  @ParameterizedTest
  @CsvSource({
    "0::/, memory.max, max, anon, 8192, 6144",
    "0::/, memory.max, 4096, anon, 4096, 3096",
    "0::/system.slice/matriarch.service, system.slice/memory.high, 4096, shmem, 4096, 3096",
    "0::/system.slice/matriarch.service, user.slice/memory.max, 4096, anon, 8192, 6144",
    "4:memory:/docker/1f, memory/memory.limit_in_bytes, 4096, total_rss, 4096, 3096",
    "4:memory:/a, memory/a/memory.limit_in_bytes, 9223372036854771712, total_rss, 8192, 6144"
  })
  void theOwnControlGroupAndItsAncestorsLimitIt(
      String group,
      String file,
      String value,
      String usage,
      long limit,
      long available,
      @TempDir Path root)
      throws IOException {
    var setting = root.resolve("sys/fs/cgroup").resolve(file);
    write(root.resolve("proc/meminfo"), "MemTotal:   8 kB\nMemAvailable:   6 kB");
    write(root.resolve("proc/self/cgroup"), "1:cpu:/other\n" + group);
    write(setting, value);
    write(setting.resolveSibling("memory.stat"), usage + " 1000\nfile 3000");

    assertThat(new HostMemory(root).limit()).isEqualTo(limit);
    assertThat(new HostMemory(root).available()).isEqualTo(available);
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, text + "\n");
  }
}
