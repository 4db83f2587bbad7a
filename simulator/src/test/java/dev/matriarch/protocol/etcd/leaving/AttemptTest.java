package dev.matriarch.protocol.etcd.leaving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The cluster begins a second attempt to leave etcd while one agent is still in the first. */
class AttemptTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Attempt FIRST = new Attempt(7);
  private static final Attempt SECOND = new Attempt(71);
  private static final String DATA = "7000000000000000001";
  private static final Duration STEP = Duration.ofMillis(25);
  private static final Duration LONG = Duration.ofSeconds(20);

  private final Map<NodeId, Agent> agents = new TreeMap<>();
  private final Deque<Map.Entry<NodeId, ElectionMessage>> mail = new ArrayDeque<>();
  private Duration now = Duration.ofHours(1);

  /**
   * An agent's built-in election. If {@code listensTo} is empty, it accepts messages of any
   * attempt.
   */
  private record Agent(ElectionMachine machine, ElectionState state, Optional<Attempt> listensTo) {}

  private void begins(NodeId node, Attempt attempt, boolean hearsAll) {
    var record =
        new ClusterRecord(
            3,
            Optional.of(A),
            Optional.of(A),
            1,
            VoterSet.withUnknownStores(Set.of()),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            5_000,
            Optional.of(DATA),
            Map.of());
    var machine =
        new ElectionMachine(
            node, new TreeSet<>(Set.of(A, B, C)), ElectionTiming.FAST, BootstrapConfig.of(record));
    var store = new StoreId(attempt.prefix() + node);
    var state = machine.booted(VoterState.fresh(node, store, 1), now);
    agents.put(node, new Agent(machine, state, hearsAll ? Optional.empty() : Optional.of(attempt)));
    takes(node, new ElectionInput.LocalChanged(now, postgres(node.equals(A))));
  }

  private static LocalPostgres postgres(boolean leads) {
    return new LocalPostgres(
        leads,
        Optional.of(true),
        leads ? Optional.of(1) : Optional.empty(),
        Optional.of(new Position(1, new Lsn(1_000))),
        Optional.of(DATA),
        1,
        0,
        new LocalPostgres.Replication(
            Optional.of(1L),
            Optional.empty(),
            Optional.empty(),
            false,
            Set.of(),
            Optional.empty()));
  }

  private Agent agent(NodeId node) {
    return Objects.requireNonNull(agents.get(node));
  }

  private void takes(NodeId node, ElectionInput input) {
    var agent = agent(node);
    var step = agent.machine().step(agent.state(), input);
    agents.put(node, new Agent(agent.machine(), step.state(), agent.listensTo()));
    for (var effect : step.effects()) {
      if (effect instanceof ElectionEffect.Send(var to, var message) && agents.containsKey(to)) {
        mail.add(Map.entry(to, message));
      }
    }
  }

  private void passes(Duration time) {
    for (var end = now.plus(time); now.compareTo(end) < 0; now = now.plus(STEP)) {
      List.copyOf(agents.keySet())
          .forEach(it -> takes(it, new ElectionInput.Tick(now, Duration.ZERO)));
      while (!mail.isEmpty()) {
        var letter = mail.remove();
        var to = agent(letter.getKey());
        if (to.listensTo().filter(it -> !it.accepts(letter.getValue())).isEmpty()) {
          takes(letter.getKey(), new ElectionInput.Received(now, letter.getValue(), Duration.ZERO));
        }
      }
    }
  }

  private boolean isElected() {
    var a = agent(A);
    return a.machine().leaseView(a.state(), now) instanceof LeaseView.Mine;
  }

  @Test
  void anAgentInAnEarlierAttemptHasNoVoteUntilItBeginsTheNewOne() {
    begins(B, FIRST, false);
    begins(A, SECOND, false);
    passes(LONG);
    assertThat(isElected()).isFalse();

    begins(B, SECOND, false);
    passes(LONG);
    assertThat(isElected()).isTrue();
  }

  @Test
  void withoutTheRuleAVoteFromAnEarlierAttemptLosesTheMajorityPermanently() {
    begins(B, FIRST, true);
    begins(A, SECOND, true);
    passes(LONG);
    assertThat(isElected()).isTrue();

    begins(B, SECOND, true);
    passes(LONG);
    assertThat(isElected()).isFalse();
  }
}
