package dev.matriarch.actors.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Statuses;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A standby that is to stop while commits wait for it. */
class LeavingTest {
  private static final Incarnation ME = new Incarnation(new NodeId("a"), 1);
  private static final Incarnation LEADER = new Incarnation(new NodeId("b"), 2);
  private static final Duration NOW = Duration.ofHours(1);

  private final NodeState state = new NodeState(ME.node(), false, Set.of(ME.node()), Map.of());

  @Test
  void theWaitGoesOnWithTurnsAndNotWithViews() {
    var sync = Optional.of(new SyncSet(Set.of(ME, LEADER), 2));
    Hears.lease(state, new LeaseView.Theirs(LEADER.node(), NodeStateTest.record(3).withSync(sync)));
    var streams = NodeStateTest.streaming(3);
    state.saw(
        new Observation(0, streams, Optional.empty(), false, Optional.of(ME.number())), true, NOW);
    state.stops();
    state.turns(NOW);
    var view = state.view(NOW);
    assertThat(view.stopping()).as("it has to leave the set first").isFalse();
    assertThat(state.view(NOW)).isEqualTo(view);
    var later = NOW.plusSeconds(2);
    assertThat(state.view(later).stopping()).isFalse();
    state.turns(later);
    assertThat(state.view(later).stopping()).as("it has waited for long enough").isTrue();
  }

  @Test
  void aLeaderThatStopsPrefersItsSynchronousStandby() {
    var asynchronous = new Incarnation(new NodeId("b"), 2);
    var synchronous = new Incarnation(new NodeId("c"), 3);
    var at = new Endpoint("127.0.0.1", 1);
    var sync = Optional.of(new SyncSet(Set.of(ME, synchronous), 2));
    Hears.lease(
        state,
        new LeaseView.Mine(
            Ballot.NONE, NOW.plusSeconds(5), NodeStateTest.record(3).withSync(sync)));
    var ahead = Statuses.streaming(asynchronous, at, "0/10");
    state.heard(
        new TreeMap<>(
            Map.of(
                ahead.node(),
                ahead,
                synchronous.node(),
                Statuses.streaming(synchronous, at, "0/9"))));
    state.turns(NOW);
    state.stops();
    state.turns(NOW);

    assertThat(state.view(NOW).successor()).contains(synchronous.node());

    state.heard(
        new TreeMap<>(
            Map.of(
                ahead.node(), ahead, synchronous.node(), Statuses.cutOff(synchronous, at, "0/9"))));
    assertThat(state.view(NOW).successor())
        .as("it is the first to report the end of the stream")
        .contains(synchronous.node());
  }
}
