package dev.matriarch.protocol.lifecycle.state.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TasksTest {
  private static final Duration NOW = Duration.ofHours(1);

  private Tasks tasks = Tasks.NONE;

  @Test
  void aRestartTaskEndsWithTheStopAndARebuildTaskWithTheClone() {

    tasks = tasks.ask(NodeTask.RESTART);
    assertThat(tasks.next(false, false)).contains(NodeTask.RESTART);
    tasks = tasks.begun(Operation.STOP, NOW);
    assertThat(tasks.next(false, false)).isEmpty();
    tasks = tasks.ask(NodeTask.REBUILD);
    tasks = tasks.begun(Operation.STOP, NOW);
    assertThat(tasks.next(false, false)).contains(NodeTask.REBUILD);
    tasks = tasks.begun(Operation.CLONE, NOW);
    assertThat(tasks.next(false, false)).isEmpty();
  }

  @Test
  void aRestartThatHasToWaitDoesNotHoldBackTheSettings() {

    tasks = tasks.ask(NodeTask.RESTART);
    assertThat(tasks.next(true, false)).contains(NodeTask.RESTART);
    assertThat(tasks.next(true, true)).contains(NodeTask.CONFIGURE);
    assertThat(tasks.next(false, true)).contains(NodeTask.RESTART);
  }

  @Test
  void aServerThatWasDownIsStartedOnceForARestart() {
    tasks = tasks.ask(NodeTask.RESTART);
    tasks = tasks.begun(Operation.START_STANDBY, NOW);
    assertThat(tasks.next(false, false)).isEmpty();
  }

  @Test
  void aRestartLastsFromItsStopUntilTheStartOrAFailure() {
    tasks = tasks.begun(Operation.STOP, NOW);
    assertThat(tasks.restarting()).isFalse();
    tasks = tasks.ask(NodeTask.RESTART);
    tasks = tasks.begun(Operation.STOP, NOW);
    tasks = tasks.begun(Operation.COMPARE_WAL, NOW);
    assertThat(tasks.restarting()).isTrue();
    tasks = tasks.begun(Operation.START_STANDBY, NOW);
    assertThat(tasks.restarting()).isFalse();
    tasks = tasks.ask(NodeTask.RESTART);
    tasks = tasks.begun(Operation.STOP, NOW);
    tasks = tasks.failed(Operation.STOP);
    assertThat(tasks.restarting()).isFalse();
  }
}
