package dev.matriarch.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.procedure.Cutover;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreSteps;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.protocol.upgrade.UpgradeSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files as released agents write and read them. */
class StepFileTest {
  private static final String RESTORE =
      """
      {"plan":{"target":"latest","stanza":"main","repository":1,"backup":"1F","timeline":2,\
      "newTimeline":12,"major":15,"suffix":".20270314T020000.restore","tablespaces":{}},\
      "step":"REPLACING","consent":{"ignoresUnreachable":false},\
      "pause":{"timeline":2,"isOwn":true},"lastCommit":null,"error":null}
      """;

  private static final String UPGRADE =
      """
      {"plan":{"id":7,"suffix":".20270314T020000.upgrade","from":15,"options":{"to":17,"keep":null,\
      "maxOutageSeconds":300,"losesLogical":false},"owner":"a","linked":["b"],"kept":"c"},\
      "step":"SWITCHING","notes":[],"problems":[]}
      """;

  @Test
  void aRestoreContinuesInItsPause(@TempDir Path folder) throws IOException {
    var state = readAndRewrite(folder, RESTORE, RestoreState.class);
    assertThat(RestoreSteps.of(state.afterRestart()).cutover())
        .contains(
            Cutover.from(Cutover.Stage.INSPECTING, false, Optional.of(new Cutover.Pause(2, true))));
  }

  @Test
  void aRepeatedRestoreKeepsWhereItStops(@TempDir Path folder) throws IOException {
    var text = RESTORE.replace("{}}", "{},\"stopBefore\":77}");
    assertThat(readAndRewrite(folder, text, RestoreState.class).plan().stopBefore())
        .contains(new Lsn(77));
  }

  @Test
  void anUpgradeContinuesItsSwitch(@TempDir Path folder) throws IOException {
    var state = readAndRewrite(folder, UPGRADE, UpgradeState.class);
    assertThat(UpgradeSteps.of(state.afterRestart(), false).activity())
        .isEqualTo("switching to the new data");
  }

  private static <T> T readAndRewrite(Path folder, String text, Class<T> type) throws IOException {
    var file = new StepFile<>(Files.writeString(folder.resolve("step"), text), type);
    var state = file.read().orElseThrow();
    file.write(state);
    assertThat(file.path()).hasContent(text);
    return state;
  }
}
