package dev.matriarch.app.setup.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

  @Test
  void anAdoptionIsRefusedUntilTheEarlierMembershipIsMovedAside(@TempDir Path folder)
      throws IOException {
    Files.createDirectory(folder.resolve("control"));
    Files.writeString(folder.resolve("PG_VERSION"), "15\n");
    Files.writeString(folder.resolve("pgpass"), "");
    Files.writeString(folder.resolve("passwords.json"), "{}");
    Files.writeString(
        folder.resolve("voter.json"),
        """
        {"node": "n1", "state": {"accepted": {"record": {"voters": {"n1": "s"}}}}}
        """);
    var state = new AgentState(folder, Optional.of(folder), false);
    assertThatThrownBy(state::requireNoRecord).hasMessageContaining("an earlier cluster");

    state.moveMembershipAside();
    state.moveMembershipAside();

    state.requireNoRecord();
    assertThat(state.hasJoined()).isFalse();
    assertThat(folder.resolve("passwords.json")).doesNotExist();
    assertThat(folder).isDirectoryContaining("glob:**/passwords.json.*");
    assertThat(folder.resolve("pgpass")).exists();
  }
}
