package dev.matriarch.actors.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TasksTest {
  private static final DynamicSettings OLD = settings(5);
  private static final DynamicSettings NEW = settings(9);

  private final Tasks tasks = new Tasks();

  private static DynamicSettings settings(int ttl) {
    return DynamicSettingsReader.read(Map.of("ttl", ttl)).settings();
  }

  @Test
  void settingsAreWrittenOnceAndAgainWhenTheyChangeOrItFailed() {
    assertThat(tasks.next(OLD, false))
        .as("nobody knows what is there")
        .contains(NodeTask.CONFIGURE);
    tasks.begins(Operation.CONFIGURE, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
    assertThat(tasks.next(NEW, false)).contains(NodeTask.CONFIGURE);
    tasks.begins(Operation.START_STANDBY, NEW);
    assertThat(tasks.next(NEW, false)).isEmpty();
    tasks.failed(Operation.START_STANDBY);
    assertThat(tasks.next(NEW, false)).contains(NodeTask.CONFIGURE);
    tasks.begins(Operation.CONFIGURE, NEW);
    assertThat(tasks.ask(NodeTask.CONFIGURE)).as("it ends what is under way").isFalse();
    assertThat(tasks.next(NEW, false))
        .as("the member's own have changed")
        .contains(NodeTask.CONFIGURE);
    tasks.begins(Operation.CONFIGURE, NEW);
    assertThat(tasks.next(NEW, false)).isEmpty();
  }

  @Test
  void aRestartIsDoneWithTheStopAndACopyWithTheCopy() {
    tasks.begins(Operation.CONFIGURE, OLD);
    tasks.ask(NodeTask.RESTART);
    assertThat(tasks.next(OLD, false)).contains(NodeTask.RESTART);
    tasks.begins(Operation.STOP, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
    tasks.ask(NodeTask.REBUILD);
    tasks.begins(Operation.STOP, OLD);
    assertThat(tasks.next(OLD, false)).contains(NodeTask.REBUILD);
    tasks.begins(Operation.CLONE, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
  }

  @Test
  void aRestartThatHasToWaitDoesNotHoldBackTheSettings() {
    tasks.begins(Operation.CONFIGURE, OLD);
    tasks.ask(NodeTask.RESTART);
    assertThat(tasks.next(NEW, false)).contains(NodeTask.RESTART);
    assertThat(tasks.next(NEW, true)).contains(NodeTask.CONFIGURE);
    tasks.begins(Operation.CONFIGURE, NEW);
    assertThat(tasks.next(NEW, true)).contains(NodeTask.RESTART);
  }

  @Test
  void aServerThatWasDownIsStartedOnceForARestart() {
    tasks.ask(NodeTask.RESTART);
    tasks.begins(Operation.START_STANDBY, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
  }

  @Test
  void aRestartLastsFromItsStopUntilTheStartOrAFailure() {
    tasks.begins(Operation.STOP, OLD);
    assertThat(tasks.isRestarting()).isFalse();
    tasks.ask(NodeTask.RESTART);
    tasks.begins(Operation.STOP, OLD);
    tasks.begins(Operation.JUDGE, OLD);
    assertThat(tasks.isRestarting()).isTrue();
    tasks.begins(Operation.START_STANDBY, OLD);
    assertThat(tasks.isRestarting()).isFalse();
    tasks.ask(NodeTask.RESTART);
    tasks.begins(Operation.STOP, OLD);
    tasks.failed(Operation.STOP);
    assertThat(tasks.isRestarting()).isFalse();
  }
}
