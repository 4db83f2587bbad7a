package dev.matriarch.actors.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class JournalTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final ClusterRecord RECORD =
      new ClusterRecord(
          6,
          Optional.of(ME),
          Optional.of(ME),
          3,
          VoterSet.withUnknownStores(List.of(ME, B, C)),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          5_000,
          Optional.of("7001"),
          Map.of());

  private final DrivenNode node = TestSystem.node(ME, Set.of(ME, B, C), Map.of());
  private final Journal journal = new Journal();
  private Duration now = Duration.ofHours(1);

  private List<String> after(Duration time) {
    now = now.plus(time);
    return journal.news(node.state, view(), now);
  }

  private NodeView view() {
    SortedMap<NodeId, MemberStatus> heard = new TreeMap<>(node.state.members().all());
    heard.put(ME, Statuses.of(ME));
    return new NodeView(
        "main",
        Statuses.of(ME),
        InstanceDetail.NONE,
        false,
        Duration.ZERO,
        Optional.empty(),
        Optional.empty(),
        heard,
        new TreeMap<>(),
        List.of(ME, B, C),
        node.state.lease().known(),
        Optional.empty(),
        node.state.dynamic(),
        now,
        "",
        WritePathStatus.HEALTHY,
        FailoverLog.EMPTY,
        Optional.empty());
  }

  private void hears(NodeId... others) {
    var all = new TreeMap<NodeId, MemberStatus>();
    List.of(others).forEach(it -> all.put(it, Statuses.of(it)));
    node.take(new NodeInput.MembersHeard(node.now, all));
  }

  @Test
  void theReasonForHavingNoLeaderIsLoggedOnChangeAndEveryMinute() {
    node.lease(new LeaseView.Vacant(Optional.empty()));
    hears(B);
    assertThat(after(Duration.ZERO)).isEmpty();
    assertThat(after(Duration.ofSeconds(2)))
        .containsExactly("no leader: the cluster has not been bootstrapped yet; unreachable: c");
    assertThat(after(Duration.ofSeconds(30))).isEmpty();
    hears();
    assertThat(after(Duration.ofSeconds(1)))
        .containsExactly("no leader: the cluster has not been bootstrapped yet; unreachable: b, c");
    assertThat(after(Duration.ofSeconds(59))).isEmpty();
    assertThat(after(Duration.ofSeconds(1))).hasSize(1);
  }

  @Test
  void messagesThatRepeatInEachElectionRoundAreLoggedOnce() {
    node.lease(new LeaseView.Vacant(Optional.of(RECORD)));
    var fenced =
        new OperationResult(
            Operation.FENCE,
            new Outcome.Done("fenced"),
            new OperationResult.Learned.Measured(new Position(3, Lsn.parse("0/5000")), true));

    assertThat(journal.lines(fenced, node.state))
        .containsExactly(
            new Line(Level.DEBUG, "fencing completed: fenced"),
            Line.info(
                "stopped receiving WAL for the election; the local WAL ends at 0/5000 on"
                    + " timeline 3"));
    assertThat(journal.lines(fenced, node.state)).extracting(Line::level).containsOnly(Level.DEBUG);
  }

  @Test
  void aWaitIsLoggedOnlyIfItLasts() {
    node.lease(new LeaseView.Theirs(B, RECORD));

    var line = journal.line(new Decision.Stay("not streaming from b yet"), node.state);

    assertThat(line.level()).isEqualTo(Level.DEBUG);
    assertThat(journal.longWait(node.state, now)).isEmpty();
    assertThat(journal.longWait(node.state, now.plusSeconds(3)))
        .contains(Line.info("not streaming from b yet"));
    assertThat(journal.longWait(node.state, now.plusSeconds(60))).isEmpty();
  }

  @Test
  void anIdleMemberLogsNothingButPatronisLine() {
    node.lease(new LeaseView.Theirs(B, RECORD));
    hears(B, C);

    assertThat(journal.line(Decision.Stay.asStandby(ME, B), node.state))
        .isEqualTo(Line.info("no action. I am (a), a secondary, and following a leader (b)"));
    assertThat(journal.longWait(node.state, now)).isEmpty();
    assertThat(journal.longWait(node.state, now.plusSeconds(60))).isEmpty();
    assertThat(after(Duration.ofMinutes(1))).isEmpty();
  }

  @Test
  void aLeaderLogsTheLossOfItsQuorum() {
    node.lease(new LeaseView.Mine(new Ballot(6, ME, new StoreId("a")), now.plusSeconds(5), RECORD));
    node.present(Set.of(ME)); // just elected
    assertThat(after(Duration.ofSeconds(1))).isEmpty();
    node.present(Set.of(ME, B, C));
    assertThat(after(Duration.ZERO)).isEmpty();
    node.present(Set.of(ME, B));
    assertThat(after(Duration.ZERO)).isEmpty();
    assertThat(after(Duration.ofSeconds(2))).isEmpty();
    node.present(Set.of(ME));
    assertThat(after(Duration.ofSeconds(2))).as("late answers are no news").isEmpty();
    assertThat(after(Duration.ofSeconds(1)))
        .containsExactly(
            "no quorum (1 of 3 members reachable): the primary stops when its lease ends, unless"
                + " they reconnect");
    assertThat(after(Duration.ofSeconds(2))).isEmpty();
  }

  @Test
  void anAgentThatTakesTheMajorityAwaySaysSoWhenItStops() {
    node.lease(new LeaseView.Theirs(B, RECORD));
    hears(B);
    node.take(new NodeInput.StopAsked(node.now));
    assertThat(after(Duration.ZERO))
        .containsExactly(
            "without this agent 2 of 3 members are down: quorum is lost, and the primary will stop."
                + " For maintenance, run `matriarch pause` first.");
    assertThat(after(Duration.ZERO)).isEmpty();
  }
}
