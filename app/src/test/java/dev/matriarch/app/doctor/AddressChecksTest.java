package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AddressChecksTest {
  @Test
  void aPipeCountsOnlyWhileAKeeperHasItOpen(@TempDir Path folder) throws IOException {
    var checks = new AddressChecks(folder, AgentUser.OWN);
    var pipe = folder.resolve("10.0.0.9");
    new ProcessBuilder("mkfifo", pipe.toString()).start().onExit().join();
    try (var _ = new RandomAccessFile(pipe.toFile(), "rw")) {
      assertThat(checks.run("10.0.0.9"))
          .isEqualTo(Check.VIRTUAL_IP.ok("the keeper of 10.0.0.9 is running"));
    }
    assertThat(checks.run("10.0.0.9").hint())
        .isEqualTo(
            "Run `matriarch install` as root, or: systemctl enable --now"
                + " matriarch-address@10.0.0.9");
  }
}
