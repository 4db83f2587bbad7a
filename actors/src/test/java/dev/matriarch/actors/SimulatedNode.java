package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.SimulatedServer.Disk;
import dev.matriarch.actors.SimulatedServer.State;
import dev.matriarch.actors.upkeep.Problems;
import dev.matriarch.actors.upkeep.SlotKeeper;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.StandbyProvisions;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * One node in virtual time: the node machine, the keeper of the slots, and a {@link
 * SimulatedServer}. The other member streams from it, or leads; the lease is always renewed. The
 * third one is a witness, which has not been heard at first.
 */
final class SimulatedNode {
  static final Endpoint ADDRESS = new Endpoint("10.0.0.2", 5432);
  private static final NodeId ME = new NodeId("a");
  static final NodeId OTHER = new NodeId("b");
  static final NodeId WITNESS = new NodeId("w");
  private static final Incarnation DATA_OF_OTHER = new Incarnation(OTHER, 1);
  private static final SyncSet BOTH = new SyncSet(Set.of(new Incarnation(ME, 1), DATA_OF_OTHER), 2);
  private static final Duration STEP = Duration.ofMillis(100);
  private static final Duration FOR_EVER = Duration.ofMinutes(10);

  /** So long what has failed is left alone. */
  private static final Duration REST = Duration.ofSeconds(2);

  private record Work(Decision decision, Duration until) {}

  final SimulatedServer server = new SimulatedServer();
  private final Map<String, Object> config;
  private final SortedMap<NodeId, MemberStatus> members = new TreeMap<>();
  private Duration now = Duration.ofHours(1);
  private Set<NodeId> configured = Set.of(ME, OTHER, WITNESS);
  private DrivenNode node = newNode();

  /** Whose slots are members', as the agent's directory has it. */
  private Set<String> notedSlots = Set.of();

  private final List<String> slotProblems = new ArrayList<>();
  private SlotKeeper slots = newSlotKeeper();
  private Optional<SlotPlan> slotPlan = Optional.empty();
  private final Map<Operation, Duration> failed = new EnumMap<>(Operation.class);
  private final List<String> story = new ArrayList<>();
  private Optional<Work> work = Optional.empty();
  private int term;

  /** One that leads. */
  SimulatedNode(Map<String, Object> config) {
    this.config = config;
    leads();
  }

  private DrivenNode newNode() {
    var started = new DrivenNode(ME, configured, Map.of(), () -> now);
    started.present(configured);
    return started;
  }

  private SlotKeeper newSlotKeeper() {
    return new SlotKeeper(notedSlots, now, new Problems(), slotProblems::add);
  }

  /** Its agent is started again while nothing is being done, and has heard nobody yet. */
  void restartsAgent() {
    assertThat(work).isEmpty();
    var lease = node.state().lease();
    node = newNode();
    node.lease(lease);

    slots = newSlotKeeper();
    slotPlan = Optional.empty();
    members.clear();
  }

  /** As above; its configuration does not have that member any more. */
  void restartsAgentWithout(NodeId member) {
    loses(member);
    configured = configured.stream().filter(it -> !it.equals(member)).collect(Collectors.toSet());
    restartsAgent();
  }

  // --- who is heard -----------------------------------------------------------------------------

  void hearsWitness() {
    hears(Statuses.of(WITNESS));
  }

  private void hears(MemberStatus status) {
    members.put(status.node(), status);
    heard();
  }

  /** It is silent, and streams no more. */
  void loses(NodeId member) {
    members.remove(member);
    heard();
  }

  private void heard() {
    node.heard(new TreeMap<>(members));
    server.slots.active =
        members.values().stream()
            .filter(it -> it.replicationState().isPresent())
            .map(it -> SlotNames.of(it.node()))
            .collect(Collectors.toSet());
  }

  // --- who leads --------------------------------------------------------------------------------

  /** It is elected, and is a primary before the machine could decide on a promotion. */
  void leads() {
    var record = nextRecord();
    server.leads(record.timeline());
    hears(Statuses.streaming(DATA_OF_OTHER, ADDRESS, SimulatedServer.END.toString()));
    node.lease(new LeaseView.Mine(Ballot.NONE, now.plus(FOR_EVER), record));
    node.see(server.look(node.state().work().epoch()));
    server.slots.create(StandbyProvisions.slots(node.state()));
  }

  /** It has just been elected: the other one has room, and does not stream from here yet. */
  void leadsUnseen() {
    leads();
    hears(Statuses.cutOff(DATA_OF_OTHER, ADDRESS, SimulatedServer.END.toString()));
  }

  /** An operator wants the other one to lead. */
  void handsOver() {
    hears(Statuses.streaming(DATA_OF_OTHER, ADDRESS, SimulatedServer.END.toString()));
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.SWITCHOVER, Optional.of(ME), Optional.of(OTHER));
    take(new NodeInput.SwitchoverAsked(now, 1, request, false, FOR_EVER));
  }

  /** The other one does, and is ready. */
  void follows() {
    var record = nextRecord();
    hears(Statuses.primary(OTHER, ADDRESS, record.timeline()));
    node.lease(new LeaseView.Theirs(OTHER, record));
  }

  private ClusterRecord nextRecord() {
    node.lease(new LeaseView.Vacant(node.state().lease().known()));
    term++;
    server.leadersTimeline = term;
    return new ClusterRecord(
        term,
        Optional.empty(),
        Optional.empty(),
        term,
        new VoterSet(new TreeMap<>()),
        Optional.empty(),
        Optional.of(BOTH).filter(_ -> config.containsKey("synchronous_mode")),
        List.of(),
        5_000,
        Optional.of(SimulatedServer.ID),
        config);
  }

  boolean isLeader() {
    return node.state().lease() instanceof LeaseView.Mine;
  }

  /** Whether nothing that was seen of it keeps it from being elected. */
  boolean mayLead() {
    return !node.state().eligibility().isBackingOff(now);
  }

  /** As primary where it leads, else as a standby that streams. */
  boolean serves() {
    var as = isLeader() ? State.PRIMARY : State.STANDBY;
    return work.isEmpty()
        && server.state == as
        && server.disk == Disk.ROOMY
        && !server.ending
        && !server.diverged;
  }

  /** How much WAL the server holds for the slot of that name. */
  Duration holds(String slot) {
    return server.slots.held().getOrDefault(slot, Duration.ZERO);
  }

  /** What was logged about slots. */
  List<String> slotProblems() {
    return slotProblems;
  }

  // --- time -------------------------------------------------------------------------------------

  void runs(Duration time) {
    for (var until = now.plus(time); now.compareTo(until) < 0; ) {
      step();
    }
  }

  /** How long it takes until that is so. */
  Duration until(Predicate<SimulatedNode> what) {
    var since = now;
    while (!what.test(this)) {
      assertThat(now.minus(since)).as(this::told).isLessThan(FOR_EVER);
      step();
    }
    return now.minus(since);
  }

  private void step() {
    now = now.plus(STEP);
    server.pass(STEP, now).forEach(this::take);
    work.filter(it -> now.compareTo(it.until()) >= 0)
        .filter(it -> server.disk != Disk.HANGING || it.decision() instanceof Decision.Stop)
        .ifPresentOrElse(
            it -> end(server.carryOut(it.decision(), against())),
            () ->
                take(new NodeInput.Observed(now, server.look(node.state().work().epoch()), false)));
    keepSlots();
  }

  /** Effects are answered only after all effects of their step, as by the supervisor. */
  private void take(NodeInput input) {
    var answers = new ArrayList<Runnable>();
    node.take(_ -> input).forEach(it -> perform(it, answers));
    answers.forEach(Runnable::run);
  }

  private void perform(NodeEffect effect, List<Runnable> answers) {
    switch (effect) {
      case NodeEffect.PrepareDecision _ -> node.decide().forEach(it -> perform(it, answers));
      case NodeEffect.Decided(var decision, _) -> {
        if (story.isEmpty() || !story.getLast().endsWith(decision.toString())) {
          story.add("%s %s".formatted(now, decision));
        }
      }
      case NodeEffect.Begin(var decision) -> begin(decision);
      case NodeEffect.BeginStop(var mode) ->
          begin(new Decision.Stop(mode == StopMode.IMMEDIATE, ""));
      case NodeEffect.StopNow(var immediate) ->
          server.carryOut(new Decision.Stop(immediate, ""), against());
      case NodeEffect.Cancel _ ->
          answers.add(() ->
              end(
                  OperationResult.of(
                      node.state().work().busy().orElseThrow(), new Outcome.Failed("canceled"))));
      case NodeEffect.RunCheckpoint _ ->
          answers.add(() -> take(new NodeInput.CheckpointEnded(now, true)));
      case NodeEffect.ReleaseLease _, NodeEffect.Resign _ -> answers.add(this::follows);
      case NodeEffect.OnWrites check -> server.ask(check);
      default -> {}
    }
  }

  private void keepSlots() {
    if (slotPlan.isPresent() && server.disk != Disk.HANGING) {
      server.carryOut(slotPlan.get());
      slotPlan = Optional.empty();
      slots.done();
    }
    slots.look(node.state(), now).ifPresent(it -> slotPlan = Optional.of(it));
    if (server.disk == Disk.ROOMY) {
      notedSlots = slots.ofMembers();
    }
  }

  private void begin(Decision decision) {
    var operation = decision.operation().orElseThrow();
    var room = operation == Operation.START_PRIMARY && server.disk == Disk.ROOMY;
    if (!room && operation != Operation.STOP && failed.containsKey(operation)) {
      assertThat(now.minus(failed.get(operation))).as(this::told).isGreaterThanOrEqualTo(REST);
    }

    work = Optional.of(new Work(decision, now.plus(server.begin(operation))));
  }

  private void end(OperationResult result) {
    work = Optional.empty();
    failed.remove(result.operation());
    if (result.outcome() instanceof Outcome.Failed) {
      failed.put(result.operation(), now);
    }
    take(new NodeInput.OperationEnded(now, result, false));
  }

  private String told() {
    return String.join("\n", story);
  }

  private OperationResult.Against against() {
    return new OperationResult.Against(OTHER, term);
  }
}
