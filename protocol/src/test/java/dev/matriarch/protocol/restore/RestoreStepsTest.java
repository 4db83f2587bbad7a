package dev.matriarch.protocol.restore;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.procedure.Cutover;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.restore.RestoreState.Step;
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
              new RestorePlan(
                  "latest",
                  "main",
                  1,
                  "1F",
                  2,
                  12,
                  17,
                  ".x",
                  Map.of(),
                  Optional.empty(),
                  Optional.empty()),
              Optional.of(new RestoreState.Consent(false)))
          .at(Step.READY);
  private static final RestoreState STOPPING = READY.stopping(new Cutover.Pause(2, true));
  private static final RestoreSteps REPLACING = RestoreSteps.of(STOPPING.at(Step.REPLACING));

  @Test
  void theClusterMustNotHaveReachedTheTimelineOfTheRestoredData() {
    var checking =
        new RestoreSteps(
            READY,
            RestoreSteps.Phase.CUTOVER,
            Optional.of(Cutover.from(Cutover.Stage.CHECKING, false, Optional.empty())));
    assertThat(proceed(checking, RUNNING.withTimeline(11)).state())
        .isEqualTo(READY.stopping(new Cutover.Pause(11, true)));
    assertThat(proceed(checking, RUNNING.withTimeline(12)).state().step()).isEqualTo(Step.FAILED);
  }

  @Test
  void aReplayedDropMakesTheRestoreCopyAgainAlsoAfterARestart() {
    var action = RestoreSteps.of(READY.at(Step.RECOVERING)).next(HEALTHY);
    var work = ((Action.Perform<RestoreSteps, RestoreSteps.Work>) action).work();

    var state = ((RestoreSteps.Work.Recover) work).again().apply(new Lsn(77)).state();

    assertThat(state.step()).isEqualTo(Step.COPYING);
    assertThat(state.consent()).isEqualTo(READY.consent());
    assertThat(state.afterRestart().plan().stopBefore()).contains(new Lsn(77));
    assertThat(state.plan().copying()).endsWith(" again, to stop before the DROP at 0/4D");
  }

  @Test
  void theFirstCopyForAPositionIsNotShownAsARepetition() {
    var stop = Optional.of(new Lsn(77));
    var plan =
        new RestorePlan("0/4D", "main", 1, "1F", 1, 12, 15, "", Map.of(), stop, Optional.empty());

    assertThat(plan.copying()).isEqualTo("copying backup 1F");
  }

  @Test
  void aConfirmationInAdvanceLapsesIfTheReplayMissesItsTarget() {
    var halted = RestoreSteps.of(READY.ready(Optional.of("10:00"))).shortOfTarget();

    assertThat(halted.isRunning()).isFalse();
    assertThat(halted.state().step()).isEqualTo(Step.READY);
    assertThat(halted.state().error().orElseThrow()).contains("not reached the target", "10:00");
    var unconfirmed = RestoreSteps.of(READY.afterRestart().at(Step.READY));
    assertThat(unconfirmed.shortOfTarget()).isEqualTo(unconfirmed);
  }

  @Test
  void aConfirmationHoldsOnlyInItsOwnPause() {
    assertThat(REPLACING.next(view(PAUSED))).isInstanceOf(Action.Inspect.class);
    assertThat(proceed(REPLACING, RUNNING).state().step()).isEqualTo(Step.FAILED);
    assertThat(proceed(REPLACING, PAUSED.withTimeline(3)).state().step()).isEqualTo(Step.FAILED);
  }

  @Test
  void aProposalIsRepeatedUntilItsDataHasHadALeader() {
    var proposed = replaced(12, B);
    assertThat(REPLACING.next(view(proposed))).isInstanceOf(Action.Inspect.class);
    assertThat(proceed(REPLACING, proposed.ledBy(99, B, 13)).phase())
        .isEqualTo(RestoreSteps.Phase.AWAITING_PRIMARY);
  }

  @Test
  void anEarlierRestoreOrThatOfAnotherMemberIsNotTakenForThisOne() {
    assertThat(proceed(REPLACING, replaced(1, B)).state().step()).isEqualTo(Step.FAILED);
    assertThat(proceed(REPLACING, replaced(12, C)).state().step()).isEqualTo(Step.FAILED);
  }

  @Test
  void aFailureEndsOnlyItsOwnPause() {
    assertThat(afterFailure(RestoreSteps.of(STOPPING))).isInstanceOf(Action.SetPause.class);
    assertThat(afterFailure(RestoreSteps.of(READY.stopping(new Cutover.Pause(2, false)))))
        .isInstanceOf(Action.Proceed.class);
  }

  @Test
  void aFailedSwapEndsThePauseOnlyIfItHasMovedNothing() {
    var check = (Action.CheckUnmoved<RestoreSteps, RestoreSteps.Work>) afterFailure(REPLACING);
    assertThat(check.unmoved().next(view(PAUSED))).isInstanceOf(Action.SetPause.class);
    assertThat(check.moved().isRunning()).isFalse();
    assertThat(check.moved().isAbortable()).isFalse();
  }

  private static Action<RestoreSteps, RestoreSteps.Work> afterFailure(RestoreSteps steps) {
    return steps.failed("an error", view(PAUSED)).next(view(PAUSED));
  }

  private static RestoreSteps proceed(RestoreSteps steps, ClusterRecord record) {
    return ((Action.Proceed<RestoreSteps, RestoreSteps.Work>) steps.next(view(record))).next();
  }

  private static ClusterRecord replaced(int timeline, NodeId holder) {
    return new RecordChange.Replace(7, "7001", 17, timeline, List.of(holder)).apply(PAUSED);
  }

  /** No member runs as primary. */
  private static NodeView view(ClusterRecord record) {
    var members = new TreeMap<NodeId, MemberStatus>();
    List.of(A, B, C).forEach(it -> members.put(it, new Members.One(it).version("0.3.0").status()));
    return new NodeView(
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
        HEALTHY.failovers(),
        Optional.empty());
  }
}
