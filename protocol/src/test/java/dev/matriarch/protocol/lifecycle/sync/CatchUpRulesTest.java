package dev.matriarch.protocol.lifecycle.sync;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** For how long the leader a waits before it gives up b, its only synchronous standby. */
class CatchUpRulesTest {
  private static final Incarnation LEADER = new Incarnation(A, 1);
  private static final Incarnation MEMBER = new Incarnation(B, 1);
  private static final SyncSet BOTH = new SyncSet(Set.of(LEADER, MEMBER), 2);

  private final DrivenNode node = new DrivenNode();

  @Test
  void aStandbyThatReplaysIsAwaitedUntilTheTimeout() {
    assertThat(secondsUntilAlone(second -> replaying(B, second))).isEqualTo(15);
  }

  @Test
  void aStandbyThatCouldReplaceTheMemberIsAwaitedUntilTheTimeout() {
    assertThat(secondsUntilAlone(second -> replaying(C, second))).isEqualTo(15);
  }

  @Test
  void aStandbyThatReceivesWalOverASlowLinkIsAwaitedUntilTheTimeout() {
    var catchup = new SyncView.Standby(MEMBER, false, false, Lsn.ZERO, Optional.empty(), Tags.NONE);
    assertThat(secondsUntilAlone(_ -> replaying(B, 0).streaming(), catchup)).isEqualTo(15);
  }

  /** As in a crash loop. */
  @ParameterizedTest
  @CsvSource({"0, 15", "9, 60"})
  void onlyAConnectionThatConfirmsTheMissedWalRestartsTheTimeout(long confirmed, int seconds) {
    var connected =
        new SyncView.Standby(MEMBER, true, true, new Lsn(confirmed), Optional.empty(), Tags.NONE);

    assertThat(
            secondsUntilAloneWith(
                second -> replaying(B, second),
                second -> second % 4 == 3 ? List.of(connected) : List.of()))
        .isEqualTo(seconds);
  }

  @Test
  void theWaitEndsWhenReplayStalls() {
    assertThat(secondsUntilAlone(second -> replaying(B, Math.min(second, 4)))).isEqualTo(7);
  }

  @Test
  void anUnreachableStandbyIsNotAwaited() {
    node.present = Set.of(A, C);
    assertThat(secondsUntilAlone(second -> replaying(B, second))).isEqualTo(1);
  }

  @Test
  void theLastStatusOfAFailedStandbyIsNoProgress() {
    assertThat(secondsUntilAlone(second -> replaying(B, second).streaming())).isEqualTo(1);
  }

  @Test
  void aStandbyThatCannotBecomeSynchronousIsNotAwaited() {
    var nosync = new Tags(Map.of("nosync", true));
    assertThat(secondsUntilAlone(second -> replaying(C, second).tags(nosync))).isEqualTo(1);
  }

  @Test
  void aServerThatStartsOnAnotherClustersDataIsNotAwaited() {
    assertThat(secondsUntilAlone(_ -> new StatusBuilder(C).starting("another"))).isEqualTo(1);
  }

  @Test
  void afterAReelectionNothingIsPlannedUntilTheProposalIsAnswered() {
    secondsUntilAlone(second -> replaying(B, second).streaming());
    var record = Samples.quorumRecord(A, BOTH);
    node.leads(record.ledBy(record.term() + 1, A, record.timeline()));
    node.take(new NodeInput.SyncWorkEnded(node.now, false));
    assertThat(node.drain(NodeEffect.ChangeSyncSet.class)).isEmpty();
    node.take(
        new NodeInput.SyncSetDecided(node.now, new ElectionEffect.Verdict.Unknown("re-election")));
    node.take(new NodeInput.SyncWorkEnded(node.now, false));
    assertThat(node.drain(NodeEffect.ChangeSyncSet.class)).hasSize(1);
  }

  private static StatusBuilder replaying(NodeId standby, long replayed) {
    return StatusBuilder.standby(standby, 1000)
        .running(PgRole.REPLICA, Samples.TIMELINE)
        .incarnation(1)
        .replayed(replayed);
  }

  private int secondsUntilAlone(IntFunction<StatusBuilder> status, SyncView.Standby... senders) {
    return secondsUntilAloneWith(status, _ -> List.of(senders));
  }

  /** Gives up after 60 s. */
  private int secondsUntilAloneWith(
      IntFunction<StatusBuilder> status, IntFunction<List<SyncView.Standby>> senders) {
    var names = StandbyNames.of(new SyncSetting.Members(BOTH, false), A);
    var state = new SyncState(List.of(names), names, Optional.empty());
    node.sync = new HostObservations.Sync(state, true, true, senders.apply(0));
    node.leadsAsPrimary(Samples.quorumRecord(A, BOTH));
    for (var second = 0; second < 60; second++) {
      node.sync = new HostObservations.Sync(state, true, true, senders.apply(second));
      node.members(status.apply(second).build());
      node.take(new NodeInput.SyncWorkEnded(node.now, false));
      for (var commit : node.drain(NodeEffect.TryCommit.class)) {
        node.take(
            new NodeInput.CommitTried(node.now, commit.attempt(), new CommitAnswer.Idle(Lsn.ZERO)));
      }
      var proposed = node.drain(NodeEffect.ChangeSyncSet.class);
      if (!proposed.isEmpty()) {
        assertThat(proposed.getFirst().change().set()).contains(new SyncSet(Set.of(LEADER), 1));
        return second;
      }
      node.now = node.now.plusSeconds(1);
    }
    return 60;
  }
}
