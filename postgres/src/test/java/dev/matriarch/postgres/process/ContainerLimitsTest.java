package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.os.ContainerLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerLimitsTest {
  @ParameterizedTest
  @CsvSource({
    "memory.max, 536870912, true, false",
    "memory.max, max, false, false",
    "memory/memory.limit_in_bytes, 536870912, true, false",
    "memory/memory.limit_in_bytes, 9223372036854771712, false, false",
    "cpu.max, 50000 100000, false, true",
    "cpu.max, max 100000, false, false",
    "cpu/cpu.cfs_quota_us, 50000, false, true",
    "cpu/cpu.cfs_quota_us, -1, false, false"
  })
  void bothVersionsOfControlGroupsAreRead(
      String file, String value, boolean limitsMemory, boolean limitsCpu, @TempDir Path cgroup)
      throws IOException {
    Files.createDirectories(cgroup.resolve(file).getParent());
    Files.writeString(cgroup.resolve(file), value + "\n");
    var limits = new ContainerLimits(cgroup);

    assertThat(limits.hasCpuQuota()).isEqualTo(limitsCpu);
    assertThat(StartTrial.tooLarge(1L << 20, limits)).isEmpty();
    assertThat(StartTrial.tooLarge(1L << 50, limits).orElse("").contains("limited to 512 MB"))
        .isEqualTo(limitsMemory);
  }
}
