package dev.matriarch.actors.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What PostgreSQL counts as while something is done to it. */
class LocalInstanceTest {
  private static final NodeId ME = new NodeId("a");
  private static final String ID = "7000000000000000001";
  private static final int TIMELINE = 3;

  private final NodeState knowledge = new NodeState(ME, false, Set.of(ME), Map.of());
  private final Duration now = Duration.ofHours(1);

  /** Its processes may still end, and refuse whoever looks. */
  @Test
  void aPrimaryThatIsBeingStoppedHasStoppedOnceAllIsWritten() {
    var control =
        new ControlData(
            ID,
            ControlData.State.SHUT_DOWN,
            new Position(TIMELINE, new Lsn(7)),
            new Lsn(7),
            Optional.empty(),
            false,
            true,
            "replica",
            1 << 24,
            new TreeMap<>());
    refuses();
    knowledge.hasWritten(control);
    assertThat(knowledge.instance(now)).as("nobody stops it").isInstanceOf(Instance.Starting.class);
    knowledge.begins(new Decision.Stop(false, "test"));
    knowledge.hasWritten(control);
    refuses();
    assertThat(knowledge.instance(now))
        .isEqualTo(new Instance.Stopped(ID, TIMELINE, Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(knowledge.postgres().shutDownAt()).contains(new Position(TIMELINE, new Lsn(8)));
    OperationRules.of(OperationResult.of(Operation.STOP, new Outcome.Done("")), knowledge, now);
    assertThat(knowledge.instance(now)).isInstanceOf(Instance.Unseen.class);
  }

  private void refuses() {
    var seen = new Seen.Starting(Optional.of(ID), true);
    knowledge.saw(new Observation(0, seen, Optional.empty(), true, Optional.empty()), true, now);
  }
}
