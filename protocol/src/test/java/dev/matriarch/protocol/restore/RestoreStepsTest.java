package dev.matriarch.protocol.restore;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.restore.RestoreSteps.Action;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The member b has restored data onto timeline 12; a is the leader. */
class RestoreStepsTest {
  private static final NodeView HEALTHY = Members.healthy().view();
  private static final ClusterRecord RUNNING = HEALTHY.record().orElseThrow().withTimeline(2);
  private static final ClusterRecord PAUSED = RUNNING.withConfig(Map.of("pause", true), 5_000);
  private static final RestoreState READY =
      RestoreState.begun(
              new RestorePlan("latest", "main", 1, "1F", 2, 12, 17, ".x", Map.of()),
              Optional.of(new RestoreState.Consent(false)))
          .at(Step.READY);
  private static final RestoreState STOPPING = READY.stopping(new RestoreState.Pause(2, true));
  private static final RestoreState REPLACING = STOPPING.at(Step.REPLACING);

  @Test
  void theClusterMustNotHaveReachedTheTimelineOfTheRestoredData() {
    assertThat(next(READY, RUNNING.withTimeline(11)))
        .isEqualTo(new Action.Pause(READY.stopping(new RestoreState.Pause(11, true))));
    assertThat(next(READY, RUNNING.withTimeline(12))).isInstanceOf(Action.GiveUp.class);
  }

  @Test
  void aConfirmationHoldsOnlyInItsOwnPause() {
    assertThat(next(REPLACING, PAUSED)).isEqualTo(new Action.Accept());
    assertThat(next(REPLACING, RUNNING)).isInstanceOf(Action.GiveUp.class);
    assertThat(next(REPLACING, PAUSED.withTimeline(3))).isInstanceOf(Action.GiveUp.class);
  }

  @Test
  void aProposalIsRepeatedUntilItsDataHasHadALeader() {
    var proposed = replaced(12, B);
    assertThat(next(REPLACING, proposed)).isEqualTo(new Action.Accept());
    assertThat(next(REPLACING, proposed.ledBy(99, B, 13))).isEqualTo(new Action.Finish());
  }

  @Test
  void anEarlierRestoreOrThatOfAnotherMemberIsNotTakenForThisOne() {
    assertThat(next(REPLACING, replaced(1, B))).isInstanceOf(Action.GiveUp.class);
    assertThat(next(REPLACING, replaced(12, C))).isInstanceOf(Action.GiveUp.class);
  }

  @Test
  void aFailureEndsOnlyItsOwnPauseAndOnlyBeforeTheSwap() {
    assertThat(RestoreSteps.resumesOnFailure(STOPPING, PAUSED)).isTrue();
    assertThat(RestoreSteps.resumesOnFailure(REPLACING, PAUSED)).isFalse();
    assertThat(
            RestoreSteps.resumesOnFailure(READY.stopping(new RestoreState.Pause(2, false)), PAUSED))
        .isFalse();
  }

  private static ClusterRecord replaced(int timeline, NodeId holder) {
    return new RecordChange.Replace(7, "7001", 17, timeline, List.of(holder)).apply(PAUSED);
  }

  /** No member runs as primary. */
  private static Action next(RestoreState state, ClusterRecord record) {
    var members = new TreeMap<NodeId, MemberStatus>();
    List.of(A, B, C).forEach(it -> members.put(it, new Members.One(it).version("0.3.0").status()));
    var view =
        new NodeView(
            "main",
            Objects.requireNonNull(members.get(B)),
            HEALTHY.detail(),
            false,
            Duration.ZERO,
            Optional.of(A),
            Optional.empty(),
            members,
            new TreeMap<>(),
            HEALTHY.configured(),
            Optional.of(record),
            Optional.empty(),
            HEALTHY.settings(),
            Duration.ZERO,
            "",
            HEALTHY.writePath(),
            HEALTHY.failovers());
    return RestoreSteps.next(state, view);
  }
}
