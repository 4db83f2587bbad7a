package dev.matriarch.protocol.lifecycle.state.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TasksTest {
  private static final DynamicSettings OLD = settings(5);
  private static final DynamicSettings NEW = settings(9);

  private Tasks tasks = Tasks.NONE;

  private static DynamicSettings settings(int ttl) {
    return DrivenNode.settings(Map.of("ttl", ttl));
  }

  @Test
  void settingsAreWrittenOnceAndAgainAfterAChangeOrAFailure() {
    assertThat(tasks.next(OLD, false))
        .as("nobody knows what is there")
        .contains(NodeTask.CONFIGURE);
    tasks = tasks.begun(Operation.CONFIGURE, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
    assertThat(tasks.next(NEW, false)).contains(NodeTask.CONFIGURE);
    tasks = tasks.begun(Operation.START_STANDBY, NEW);
    assertThat(tasks.next(NEW, false)).isEmpty();
    tasks = tasks.failed(Operation.START_STANDBY);
    assertThat(tasks.next(NEW, false)).contains(NodeTask.CONFIGURE);
    tasks = tasks.begun(Operation.CONFIGURE, NEW);
    tasks = tasks.ask(NodeTask.CONFIGURE);
    assertThat(tasks.next(NEW, false))
        .as("the member's own have changed")
        .contains(NodeTask.CONFIGURE);
    tasks = tasks.begun(Operation.CONFIGURE, NEW);
    assertThat(tasks.next(NEW, false)).isEmpty();
  }

  @Test
  void aRestartTaskEndsWithTheStopAndARebuildTaskWithTheClone() {
    tasks = tasks.begun(Operation.CONFIGURE, OLD);
    tasks = tasks.ask(NodeTask.RESTART);
    assertThat(tasks.next(OLD, false)).contains(NodeTask.RESTART);
    tasks = tasks.begun(Operation.STOP, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
    tasks = tasks.ask(NodeTask.REBUILD);
    tasks = tasks.begun(Operation.STOP, OLD);
    assertThat(tasks.next(OLD, false)).contains(NodeTask.REBUILD);
    tasks = tasks.begun(Operation.CLONE, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
  }

  @Test
  void aRestartThatHasToWaitDoesNotHoldBackTheSettings() {
    tasks = tasks.begun(Operation.CONFIGURE, OLD);
    tasks = tasks.ask(NodeTask.RESTART);
    assertThat(tasks.next(NEW, false)).contains(NodeTask.RESTART);
    assertThat(tasks.next(NEW, true)).contains(NodeTask.CONFIGURE);
    tasks = tasks.begun(Operation.CONFIGURE, NEW);
    assertThat(tasks.next(NEW, true)).contains(NodeTask.RESTART);
  }

  @Test
  void aServerThatWasDownIsStartedOnceForARestart() {
    tasks = tasks.ask(NodeTask.RESTART);
    tasks = tasks.begun(Operation.START_STANDBY, OLD);
    assertThat(tasks.next(OLD, false)).isEmpty();
  }

  @Test
  void aRestartLastsFromItsStopUntilTheStartOrAFailure() {
    tasks = tasks.begun(Operation.STOP, OLD);
    assertThat(tasks.restarting()).isFalse();
    tasks = tasks.ask(NodeTask.RESTART);
    tasks = tasks.begun(Operation.STOP, OLD);
    tasks = tasks.begun(Operation.COMPARE_WAL, OLD);
    assertThat(tasks.restarting()).isTrue();
    tasks = tasks.begun(Operation.START_STANDBY, OLD);
    assertThat(tasks.restarting()).isFalse();
    tasks = tasks.ask(NodeTask.RESTART);
    tasks = tasks.begun(Operation.STOP, OLD);
    tasks = tasks.failed(Operation.STOP);
    assertThat(tasks.restarting()).isFalse();
  }
}
