package dev.matriarch.protocol.status.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskSpaceTest {
  private static DiskSpace disk(String volume, long freeGigabytes, long gigabytes) {
    return new DiskSpace(volume, freeGigabytes << 30, gigabytes << 30);
  }

  @Test
  void aSmallWriteDoesNotChangeTheRoundedSpace() {
    var before = new DiskSpace("data", (100L << 30) + (900 << 20), 200L << 30);
    var after = new DiskSpace("data", (100L << 30) + (16 << 20), 200L << 30);
    assertThat(before.rounded()).isEqualTo(after.rounded()).isEqualTo(disk("data", 100, 200));
    assertThat(disk("wal", 0, 1).rounded()).isEqualTo(disk("wal", 0, 1));
  }

  @Test
  void theFullestVolumeIsNamedOnceLittleIsLeft() {
    assertThat(DiskSpace.shortage(List.of(disk("data", 500, 10_000), disk("wal", 1, 10))))
        .isEmpty();
    assertThat(
            DiskSpace.shortage(List.of(disk("data", 9, 100), disk("wal", 1, 20)))
                .map(Condition::text))
        .contains("is low on disk space: 1024 of 20480 MB are free on its wal volume");
  }
}
