package dev.matriarch.multijvm.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MissingToolTest {
  @Test
  void withoutLibfaketimeARunWithClocksThatJumpIsRefused(@TempDir Path empty) {
    assertThatThrownBy(() -> ClockFaults.library(List.of(empty.resolve("libfaketimeMT.so.1"))))
        .isInstanceOf(MissingTool.class)
        .hasMessage(
            "no libfaketime: apt-get install faketime, or leave clock-forward, clock-back out of"
                + " --faults");
  }

  @Test
  void theErrorForMissingLoopDevicesSaysWhyAndWhatToDo() {
    var why = new IllegalStateException("losetup ended with status 1");
    assertThat(DiskFaults.missing(why))
        .hasMessage(
            "no disk for each node (losetup ended with status 1): give this machine loop devices"
                + " and room for them, or leave disk-full, disk-hanging, disk-slow, disk-broken out"
                + " of --faults");
  }
}
