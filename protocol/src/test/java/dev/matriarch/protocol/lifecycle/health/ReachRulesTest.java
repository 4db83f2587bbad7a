package dev.matriarch.protocol.lifecycle.health;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Logins;
import dev.matriarch.protocol.lifecycle.state.server.Reach;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** No other member can connect to the primary a, which a local application keeps using. */
class ReachRulesTest {
  private static final Incarnation STANDBY = new Incarnation(B, 1);
  private static final Map<String, Object> STRICT =
      Map.of("synchronous_mode", "quorum", "synchronous_mode_strict", true);
  private static final Map<String, Object> NOT_STRICT = Map.of("synchronous_mode", "quorum");

  private final DrivenNode node = new DrivenNode();

  @Test
  void itStaysWhileItsStandbyConfirmsCommits() {
    var state = cutOff(STRICT, withStandby(), 2);

    assertThat(BlockedCommits.of(state, node.now)).isEmpty();
    assertThat(ReachRules.isOutage(state, node.now)).isFalse();
  }

  @Test
  void itStaysIfItMayCommitAlone() {
    assertThat(ReachRules.isOutage(cutOff(NOT_STRICT, Samples.primary(), 10), node.now)).isFalse();
  }

  @Test
  void itIsAnOutageIfCommitsWaitForAStandbyThatHasDisconnected() {
    assertThat(ReachRules.isOutage(cutOff(STRICT, Samples.primary(), 2), node.now)).isTrue();
  }

  @Test
  void itIsAnOutageBeforePostgresqlHasGivenUpOnASilentStandby() {
    var state = cutOff(STRICT, withStandby(), 10);

    assertThat(BlockedCommits.of(state, node.now)).isPresent();
    assertThat(ReachRules.isOutage(state, node.now)).isTrue();
  }

  private NodeState cutOff(
      Map<String, Object> config, Observation.Seen primary, int silentSeconds) {
    var set = new SyncSet(Set.of(new Incarnation(A, 1), STANDBY), 2);
    node.leadsAsPrimary(Samples.quorumRecord(A, set).withConfig(config, 5_000));
    var silentSince = Optional.of(node.now.minusSeconds(silentSeconds));
    var row = new SyncView.Standby(STANDBY, true, true, Lsn.ZERO, silentSince, Tags.NONE);
    node.sync = new HostObservations.Sync(SyncState.UNKNOWN, false, false, List.of(row));
    node.see(primary);
    node.decide();
    var turn = node.turn();
    var used = new LoginAnswer.Accepted(Optional.of(Duration.ZERO), false, false);
    turn.health =
        turn.health
            .with(Logins.NONE.answered(used, node.now))
            .with(new Reach(Map.of(), Optional.of(node.now.minusSeconds(30))));
    return turn.node();
  }

  private static Observation.Seen withStandby() {
    var role = new InstanceStatus.Primary(Samples.TIMELINE, new Lsn(9), new Lsn(9));
    var at = Optional.of(new Lsn(9));
    var name = IncarnationName.format(STANDBY);
    var senders =
        List.of(
            new InstanceStatus.WalSender(
                "", name, Optional.empty(), "streaming", "quorum", 1, at, at, at, at));
    return new Observation.Seen.Up(
        new InstanceStatus(Samples.ID, 150_000, Instant.EPOCH, role, List.of(), senders, List.of()),
        false);
  }
}
