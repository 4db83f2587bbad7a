package dev.matriarch.protocol.lifecycle.standby;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.slot.SlotScene;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.WalGap;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StallRulesTest {
  private static final NodeId B = DrivenNode.B;
  private static final Observation.Seen DOWN = Samples.down(Instance.Shutdown.STANDBY);
  private static final String DAMAGE = "could not locate a valid checkpoint record";
  private static final String EMPTY_WAL_FILE =
      "could not read from WAL segment 000000010000000000000003, LSN 0/3000000, offset 0: read 0 of"
          + " 8192";

  private final DrivenNode node = DrivenNode.undecided();

  @BeforeEach
  void follow() {
    node.lease(new LeaseView.Theirs(B, Samples.record(Samples.TIMELINE)));
    node.members(Statuses.primary(B, new Endpoint("b", 5432), Samples.TIMELINE));
  }

  @Test
  void aStandbyThatDoesNotStreamIsReportedUntilItDoes() {
    stays(Samples.standby(), 9);
    assertThat(trouble()).isEmpty();
    stays(Samples.standby(), 1);
    assertThat(trouble()).contains("no progress").doesNotContain("reinit");
    node.take(new NodeInput.CauseLogged(node.now, "something new"));
    assertThat(trouble()).contains("PostgreSQL reports: something new").doesNotContain("reinit");
    node.take(new NodeInput.CauseLogged(node.now, DAMAGE));
    assertThat(trouble()).contains("matriarch reinit a");
    node.take(new NodeInput.CauseLogged(node.now, EMPTY_WAL_FILE));
    assertThat(trouble()).contains("matriarch reinit a").doesNotContain("Fix the cause");
    stays(Samples.streaming(Samples.TIMELINE), 600);
    assertThat(trouble()).isEmpty();
  }

  @Test
  void aStandbyThatStreamsAndLagsWithoutReplayingIsReported() {
    node.members(SlotScene.holder(B));
    stays(Samples.streaming(Samples.TIMELINE), 59);
    assertThat(trouble()).isEmpty();
    stays(Samples.streaming(Samples.TIMELINE), 1);
    assertThat(trouble()).contains("queries that block WAL replay");
  }

  @Test
  void withoutALeaderNoProgressIsExpected() {
    node.members();
    stays(Samples.standby(), 600);
    assertThat(trouble()).isEmpty();
  }

  @Test
  void aStandbyIsClonedOnceWhenItsArchiveDoesNotDeliver() {
    stays(Samples.standby(), 600);
    assertThat(judged(8)).as("the archive may have been cut off too").contains(Rejoin.FOLLOW);
    stays(Samples.standby(), 119);
    assertThat(judged(8)).contains(Rejoin.FOLLOW);
    assertThat(node.state.rejoining().obstacle().orElseThrow()).contains("restore_command");
    stays(Samples.standby(), 1);
    assertThat(judged(9)).as("it has just made progress").contains(Rejoin.FOLLOW);
    stays(Samples.standby(), 120);
    assertThat(judged(9)).contains(Rejoin.CLONE);
    cloned();
    stays(Samples.standby(), 600);
    judged(8);
    stays(Samples.standby(), 600);
    assertThat(judged(8)).contains(Rejoin.FOLLOW);
  }

  @Test
  void onlyAStoppedServerWithDamagedDataIsClonedAndOnlyOnce() {
    assertThat(logs(DOWN, 119, DAMAGE)).isEmpty();
    assertThat(logs(DOWN, 1, "could not open configuration file")).isEmpty();
    assertThat(logs(new Observation.Seen.Starting(Optional.empty(), false), 1, DAMAGE)).isEmpty();
    assertThat(logs(DOWN, 1, DAMAGE)).contains(Rejoin.CLONE);
    cloned();
    assertThat(logs(DOWN, 600, DAMAGE)).isEmpty();
  }

  private void cloned() {
    node.begin(new Decision.Clone(B, "test"));
    node.end();
  }

  private Optional<Rejoin> logs(Observation.Seen seen, int seconds, String cause) {
    stays(seen, seconds);
    node.take(new NodeInput.CauseLogged(node.now, cause));
    return node.view().rejoin();
  }

  @Test
  void aStandbyThatAcceptsNoConnectionsIsClonedOnceItsWalStaysMissing() {
    var waiting = new Observation.Seen.Starting(Optional.empty(), false, true);
    stays(waiting, 1);
    assertThat(judged(10)).contains(Rejoin.FOLLOW);
    stays(waiting, 121);
    assertThat(judged(20)).contains(Rejoin.FOLLOW);
    stays(waiting, 121);
    assertThat(judged(20)).contains(Rejoin.CLONE);
  }

  @Test
  void aRestoredBackupThatTheRepositoryDoesNotFeedIsClonedSoon() {
    node.begin(new Decision.Clone(B, "test"));
    node.end(new OperationResult.Learned.Restored());
    stays(Samples.standby(), 1);
    judged(8, true);
    stays(Samples.standby(), 29);
    assertThat(judged(8, true)).contains(Rejoin.FOLLOW);
    stays(Samples.standby(), 1);
    assertThat(judged(8, true)).contains(Rejoin.CLONE);
  }

  private Optional<Rejoin> judged(long end) {
    return judged(end, false);
  }

  private Optional<Rejoin> judged(long end, boolean isImplied) {
    node.begin(new Decision.CompareWal(B, "test"));
    node.end(
        new OperationResult.Learned.NeedsArchive(
            new WalGap(new Lsn(end), new Lsn(99)),
            new OperationResult.Against(B, node.state.term()),
            isImplied));
    return node.view().rejoin();
  }

  private void stays(Observation.Seen seen, int seconds) {
    node.see(seen);
    node.pass(Duration.ofSeconds(seconds));
    node.see(seen);
  }

  private String trouble() {
    return StallRules.trouble(node.state, Optional.empty(), node.now).orElse("");
  }
}
