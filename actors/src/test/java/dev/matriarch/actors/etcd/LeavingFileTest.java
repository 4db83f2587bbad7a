package dev.matriarch.actors.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeavingFileTest {
  private static final LeavingNote NOTE =
      new LeavingNote(
          17,
          Map.of(
              new NodeId("node1"), new Endpoint("10.0.0.1", 7400),
              new NodeId("node2"), new Endpoint("fd00::2", 7400)),
          false);

  @TempDir Path directory = Path.of("");

  @Test
  void theNoteIsReadBackUntilItIsCanceled() throws IOException {
    var file = new LeavingFile(directory);
    assertThat(file.read()).isEmpty();
    file.write(NOTE);
    assertThat(new LeavingFile(directory).read()).contains(NOTE);
    file.cancel();
    assertThat(file.read()).isEmpty();
  }

  /** The attempt's voter may still write its file while the attempt is being canceled. */
  @Test
  void votesOfAnAttemptThatWasCalledOffAreForgottenWithTheNextLife() throws IOException {
    var voter = directory.resolve("voter.json");
    var file = new LeavingFile(directory);
    file.begin(NOTE);
    Files.writeString(voter, "{}");
    file.discardFailedAttempt(true);
    assertThat(voter).exists();
    file.cancel();
    file.discardFailedAttempt(true);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void anAgentWhoseFileNamesTheMembersKeepsItsVoteOnlyIfItHasLeftWithTheOthers()
      throws IOException {
    var voter = Files.writeString(directory.resolve("voter.json"), "{}");
    var file = new LeavingFile(directory);
    file.discardFailedAttempt(false);
    file.write(new LeavingNote(NOTE.attempt(), NOTE.members(), true));
    file.discardFailedAttempt(false);
    assertThat(voter).exists();
    file.write(NOTE);
    file.discardFailedAttempt(false);
    assertThat(voter).doesNotExist();
  }

  @Test
  void anInvitationTakesAwayTheVotesOfAnEarlierOne() throws IOException {
    var voter = Files.writeString(directory.resolve("voter.json"), "{}");
    new LeavingFile(directory).begin(NOTE);
    assertThat(voter).doesNotExist();
  }

  @Test
  void aDamagedFileIsAnError() throws IOException {
    var file = new LeavingFile(directory);
    for (var text : new String[] {"", "{", "{\"left\": true}", "{\"members\": {\"n\": \"x\"}}"}) {
      Files.writeString(directory.resolve("left-store"), text);
      assertThatThrownBy(file::read).as(text).isInstanceOf(IOException.class);
    }
  }
}
