package dev.matriarch.actors.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Statuses;
import dev.matriarch.actors.state.Hears;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.FailoverLog;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.WritePathStatus;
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
          VoterSet.ofUnheard(List.of(ME, B, C)),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          5_000,
          Optional.of("7001"),
          Map.of());

  private final NodeState knowledge = new NodeState(ME, false, Set.of(ME, B, C), Map.of());
  private final Journal journal = new Journal();
  private Duration now = Duration.ofHours(1);

  private List<String> after(Duration time) {
    now = now.plus(time);
    SortedMap<NodeId, MemberStatus> heard = new TreeMap<>(knowledge.members().all());
    heard.put(ME, Statuses.of(ME));
    var view =
        new NodeView(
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
            knowledge.election().lease().known(),
            Optional.empty(),
            knowledge.dynamic(),
            now,
            "",
            WritePathStatus.WELL,
            FailoverLog.EMPTY);
    return journal.news(knowledge, view, now);
  }

  private void hears(NodeId... others) {
    var all = new TreeMap<NodeId, MemberStatus>();
    List.of(others).forEach(it -> all.put(it, Statuses.of(it)));
    knowledge.heard(all);
  }

  @Test
  void whyNobodyLeadsIsToldWhenItBeginsChangesAndEachMinute() {
    Hears.lease(knowledge, new LeaseView.Vacant(Optional.empty()));
    hears(B);
    assertThat(after(Duration.ZERO)).isEmpty();
    assertThat(after(Duration.ofSeconds(2)))
        .containsExactly("nobody leads: the cluster is not founded yet; nothing is heard of c");
    assertThat(after(Duration.ofSeconds(30))).isEmpty();
    hears();
    assertThat(after(Duration.ofSeconds(1)))
        .containsExactly("nobody leads: the cluster is not founded yet; nothing is heard of b, c");
    assertThat(after(Duration.ofSeconds(59))).isEmpty();
    assertThat(after(Duration.ofSeconds(1))).hasSize(1);
  }

  @Test
  void theWayOfAnElectionIsForWhoeverLooksIntoIt() {
    var fence = new Decision.Fence("fenced for b in term 3");
    Hears.lease(knowledge, new LeaseView.Theirs(B, RECORD));
    assertThat(journal.level(fence, knowledge)).isEqualTo(Level.INFO);
    Hears.lease(knowledge, new LeaseView.Vacant(Optional.of(RECORD)));
    var stay = new Decision.Stay("standby; there is no leader");
    assertThat(journal.level(stay, knowledge)).isEqualTo(Level.INFO);
    assertThat(journal.level(stay, knowledge)).isEqualTo(Level.DEBUG);
    Hears.orders(
        knowledge,
        new ElectionOrders(
            Optional.of(new Ballot(3, B, new StoreId("b"))), Optional.empty(), Optional.empty()));
    assertThat(journal.level(fence, knowledge)).isEqualTo(Level.DEBUG);
    assertThat(journal.level(new Decision.Stop(true, "no lease"), knowledge)).isEqualTo(Level.INFO);
  }

  @Test
  void aLeaderSaysWhatTheNextLossWouldDoAndWhatItDid() {
    Hears.lease(
        knowledge,
        new LeaseView.Mine(new Ballot(6, ME, new StoreId("a")), now.plusSeconds(5), RECORD));
    Hears.present(knowledge, Set.of(ME)); // just elected
    assertThat(after(Duration.ofSeconds(1))).isEmpty();
    Hears.present(knowledge, Set.of(ME, B, C));
    assertThat(after(Duration.ZERO)).isEmpty();
    Hears.present(knowledge, Set.of(ME, B));
    assertThat(after(Duration.ZERO)).isEmpty();
    assertThat(after(Duration.ofSeconds(2)))
        .containsExactly(
            "2 of 3 members are heard: if one more agent stops, the primary stops too");
    assertThat(after(Duration.ofSeconds(2))).isEmpty();
    Hears.present(knowledge, Set.of(ME));
    assertThat(after(Duration.ofSeconds(2))).as("late answers are no news").isEmpty();
    assertThat(after(Duration.ofSeconds(1)))
        .containsExactly(
            "no quorum (1 of 3 members reachable): the primary stops when its lease ends, unless"
                + " they reconnect");
    assertThat(after(Duration.ofSeconds(2))).isEmpty();
  }

  /** These members say as little of themselves, and as low a version, as older ones of Patroni. */
  @Test
  void aLeaderWarnsOnceOfMembersThatDoNotKnowTheMode() {
    leads("quorum");
    hears(B);
    assertThat(after(Duration.ZERO))
        .singleElement()
        .asString()
        .startsWith("members of Patroni below 4.0 take synchronous_mode quorum for off");
    assertThat(after(Duration.ofMinutes(2))).isEmpty();
    leads("on");
    assertThat(after(Duration.ZERO)).isEmpty();
  }

  /** By a store. */
  private void leads(String mode) {
    var record =
        new ClusterRecord(
            6,
            Optional.of(ME),
            Optional.of(ME),
            3,
            new VoterSet(new TreeMap<>()),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            5_000,
            Optional.of("7001"),
            Map.of("synchronous_mode", mode));
    var ballot = new Ballot(6, ME, new StoreId("store"));
    Hears.lease(knowledge, new LeaseView.Mine(ballot, now.plusSeconds(5), record));
  }

  @Test
  void anAgentThatTakesTheMajorityAwaySaysSoWhenItStops() {
    Hears.lease(knowledge, new LeaseView.Theirs(B, RECORD));
    hears(B);
    knowledge.stops();
    assertThat(after(Duration.ZERO))
        .containsExactly(
            "2 of 3 members are gone with this agent: the primary stops. For maintenance say"
                + " `matriarch pause` first");
    assertThat(after(Duration.ZERO)).isEmpty();
  }
}
