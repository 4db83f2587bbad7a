package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.etcd.EtcdModel;
import dev.matriarch.simulator.etcd.mutation.Mutant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Several nodes and a model of etcd, which replies immediately unless a test injects a fault. */
final class EtcdBench {
  static final Duration TTL = Duration.ofSeconds(5);
  static final String CLUSTER = "7000000000000000001";
  private static final EtcdWrite.Outcome FULL = new EtcdWrite.Outcome.Full("no space");
  private static final Duration STEP = Duration.ofMillis(100);

  final EtcdModel store = new EtcdModel();
  final Map<NodeId, Node> nodes = new HashMap<>();
  Duration now = Duration.ofHours(1);

  /** The rule that all members disregard, if any. */
  Mutant mutant = new Mutant(Optional.empty());

  /** The synchronous mode of all members. */
  SyncMode mode = SyncMode.OFF;

  /** The minimum TTL that etcd grants. */
  Duration shortestGranted = Duration.ZERO;

  /** Whether etcd rejects writes and new leases. */
  boolean full;

  /** Starts or restarts an agent whose PostgreSQL is in the state {@code local}. */
  Node starts(String name, LocalPostgres local) {
    var node = new Node(new NodeId(name), local);
    nodes.put(node.id, node);
    node.begin();
    return node;
  }

  void passes(Duration time) {
    for (var end = now.plus(time); now.compareTo(end) < 0; ) {
      now = now.plus(STEP);
      store.expire(now);
      nodes.values().forEach(node -> node.takes(new EtcdInput.WatchFired(now)));
    }
  }

  /** How long it takes until {@code node} leads. */
  Duration untilLeads(Node node) {
    var since = now;
    while (!node.leads()) {
      if (now.minus(since).toSeconds() > 60) {
        throw new AssertionError(node.id + " does not lead: " + node.state.because());
      }
      passes(STEP);
    }
    return now.minus(since);
  }

  static LocalPostgres empty() {
    return local(Optional.empty(), Optional.empty());
  }

  static LocalPostgres standby(int timeline, long end) {
    return local(Optional.empty(), Optional.of(new Position(timeline, new Lsn(end))));
  }

  static LocalPostgres primary(int timeline, long end) {
    return local(Optional.of(timeline), Optional.of(new Position(timeline, new Lsn(end))));
  }

  private static LocalPostgres local(Optional<Integer> primaryOn, Optional<Position> position) {
    return new LocalPostgres(
        true,
        Optional.of(position.isPresent()),
        primaryOn,
        position,
        position.map(_ -> CLUSTER),
        1,
        1000,
        LocalPostgres.Replication.NONE);
  }

  final class Node {
    final NodeId id;
    EtcdMachine machine;
    final Map<Long, Verdict> verdicts = new HashMap<>();
    final List<EtcdWrite> written = new ArrayList<>();
    EtcdMachineState state = EtcdMachineState.started();
    LocalPostgres local;
    Tags tags = Tags.NONE;

    /** How long etcd takes to answer a renewal. */
    Duration slowness = Duration.ZERO;

    /** Whether this node cannot reach etcd. */
    boolean cutOff;

    /** Whether fencing fails, so that PostgreSQL keeps confirming WAL. */
    boolean confirms;

    /** The writes that etcd applies, but whose replies are lost. */
    Predicate<EtcdWrite> deafTo = _ -> false;

    /** The writes that reach etcd only when {@link #arrives} is called. */
    Predicate<EtcdWrite> late = _ -> false;

    /** Runs during each read from etcd. */
    Runnable whileReading = () -> {};

    private final List<EtcdWrite> onTheirWay = new ArrayList<>();
    private long lastId;

    private Node(NodeId id, LocalPostgres local) {
      this.id = id;
      this.local = local;
      machine = machine(TTL);
    }

    private EtcdMachine machine(Duration ttl) {
      var timing = new EtcdTiming(ttl, Duration.ofSeconds(1), 0.01, mode);
      return new EtcdMachine(
          id, mutant.timing(timing), new BootstrapConfig(ttl.toMillis(), Map.of("n", 0)));
    }

    /** Applies a changed {@code ttl}. */
    void adopts(Duration ttl) {
      machine = machine(ttl);
    }

    /** The end of this node's lease, or zero. */
    Duration until() {
      return machine.view(state, now) instanceof LeaseView.Mine mine ? mine.until() : Duration.ZERO;
    }

    private void begin() {
      reports(local);
      takes(new EtcdInput.Announce(now, status().ability(Optional.of(Ability.FREE)).build()));
    }

    void announcesLikePatroni() {
      takes(new EtcdInput.Announce(now, status().build()));
    }

    private StatusBuilder status() {
      return StatusBuilder.standby(id, local.position().map(it -> it.lsn().bytes()).orElse(0L));
    }

    void reports(LocalPostgres newest) {
      local = newest;
      takes(new EtcdInput.LocalChanged(now, newest));
    }

    /** Reports PostgreSQL as the primary on the record's timeline. */
    void promotes() {
      var record = machine.view(state, now).known().orElseThrow();
      var end = local.position().map(it -> it.lsn().bytes()).orElse(100L);
      reports(primary(record.timeline(), end));
    }

    /** Fencing takes effect as soon as it is requested, unless {@link #confirms} is set. */
    private boolean isFenced() {
      return !confirms && machine.electionView(state, now).orders().fenceFor().isPresent();
    }

    boolean leads() {
      return machine.view(state, now) instanceof LeaseView.Mine;
    }

    long asks(RecordChange change) {
      takes(new EtcdInput.Propose(now, ++lastId, change));
      return lastId;
    }

    void takes(EtcdInput input) {
      var step = mutant.step(machine, state, input);
      state = step.state();
      step.effects().forEach(this::perform);
    }

    private void perform(EtcdEffect effect) {
      switch (effect) {
        case EtcdEffect.Read() -> {
          whileReading.run();
          takes(
              cutOff
                  ? new EtcdInput.CallFailed(now, EtcdCall.READ, "no answer")
                  : new EtcdInput.KeysRead(now, store.keys()));
        }
        case EtcdEffect.Confirm() -> takes(new EtcdInput.Confirmed(now, store.keys()));
        case EtcdEffect.Grant _ when full ->
            takes(new EtcdInput.Written(now, EtcdCall.LEASE, FULL));
        case EtcdEffect.Grant(var ttl) ->
            takes(
                cutOff
                    ? new EtcdInput.CallFailed(now, EtcdCall.LEASE, "no answer")
                    : new EtcdInput.Granted(now, ttl, store.grant(longer(ttl), now)));
        case EtcdEffect.Renew(var lease) ->
            takes(
                cutOff
                    ? new EtcdInput.CallFailed(now, EtcdCall.LEASE, "no answer")
                    : new EtcdInput.Renewed(now, now.minus(slowness), store.keepAlive(lease, now)));
        case EtcdEffect.Write(var call, var write) ->
            takes(new EtcdInput.Written(now, call, outcome(write)));
        case EtcdEffect.QueryMembers(var apis) -> takes(new EtcdInput.Answered(now, answers(apis)));
        case EtcdEffect.CheckAgent(var member, _) ->
            takes(new EtcdInput.AgentChecked(now, member, nodes.containsKey(member)));
        case EtcdEffect.RequestFailsafe(var apis) ->
            takes(new EtcdInput.FailsafeAgreed(now, now, agreed(apis.keySet())));
        case EtcdEffect.Decided(var id, var verdict) -> verdicts.put(id, verdict);
      }
    }

    private EtcdWrite.Outcome outcome(EtcdWrite write) {
      written.add(write);
      if (cutOff) {
        return new EtcdWrite.Outcome.Unknown("no answer");
      }
      if (full) {
        return FULL;
      }
      if (late.test(write)) {
        onTheirWay.add(write);
        return new EtcdWrite.Outcome.Unknown("no answer yet");
      }
      var outcome = store.write(write);
      return deafTo.test(write) ? new EtcdWrite.Outcome.Unknown("no answer") : outcome;
    }

    /** Delivers the delayed writes, and returns their outcomes. */
    List<EtcdWrite.Outcome> arrives() {
      var outcomes = onTheirWay.stream().map(store::write).toList();
      onTheirWay.clear();
      return outcomes;
    }

    private Set<NodeId> agreed(Set<NodeId> asked) {
      var agreed = new HashSet<NodeId>();
      for (var node : nodes.values()) {
        if (asked.contains(node.id)
            && node.machine.failsafeAnswer(node.state) == FailsafeAnswer.ACCEPTED) {
          node.takes(new EtcdInput.FailsafeAccepted(now));
          agreed.add(node.id);
        }
      }
      return agreed;
    }

    private Map<NodeId, PeerAnswer> answers(Map<NodeId, String> apis) {
      var answers = new HashMap<NodeId, PeerAnswer>();
      for (var node : nodes.values()) {
        if (apis.containsKey(node.id)) {
          var its = node.local;
          answers.put(
              node.id,
              new PeerAnswer(
                  its.primaryOn().isPresent(),
                  node.machine.couldLead(node.state, now),
                  its.position(),
                  node.tags,
                  node.isFenced(),
                  Optional.empty(),
                  node.machine.continuity(node.state)));
        }
      }
      return answers;
    }
  }

  private Duration longer(Duration ttl) {
    return ttl.compareTo(shortestGranted) > 0 ? ttl : shortestGranted;
  }

  static Predicate<EtcdWrite> has(Class<? extends EtcdChange> kind) {
    return write -> write.changes().stream().anyMatch(kind::isInstance);
  }
}
