package dev.matriarch.app.setup.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgentStateTest {
  @Test
  void aMemberWhoseVolumeIsNotMountedHasJoined(@TempDir Path service) throws IOException {
    var state = new AgentState(service.resolve("volume/agent"), Optional.empty(), false);
    Files.writeString(service.resolve("member-1"), "main\nnode1\n/elsewhere\n");
    assertThat(state.hasJoined(service)).isFalse();

    Files.writeString(service.resolve("member-2"), "main\nnode2\n" + state.directory() + "\n");

    assertThat(state.hasJoined(service)).isTrue();
  }
}
