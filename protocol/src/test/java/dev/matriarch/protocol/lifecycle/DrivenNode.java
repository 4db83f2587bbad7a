package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.FencedVoters;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.protocol.lifecycle.operation.OperationRules;
import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.RoutingSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Feeds inputs to a node machine, by default that of member a, and records the effects. */
public final class DrivenNode {
  public static final NodeId A = new NodeId("a");
  public static final NodeId B = new NodeId("b");
  public static final NodeId C = new NodeId("c");

  public NodeState state;
  public Duration now = Duration.ofHours(1);
  public HostObservations.Guardian guardian =
      new HostObservations.Guardian(
          true, true, new HaView.GuardianDeadline.In(Duration.ofSeconds(4)), Optional.empty());
  public Set<NodeId> present = Set.of(A, B, C);
  public boolean storeFull;
  public int unprocessedReleases;
  public FencedVoters fenced = FencedVoters.NONE;
  public long incarnation = 1;
  public Tags tags = Tags.NONE;
  public HostObservations.Sync sync = HostObservations.Sync.UNKNOWN;

  private final NodeMachine machine;
  private final boolean decides;
  private final List<NodeEffect> effects = new ArrayList<>();

  public DrivenNode() {
    this(true);
  }

  private DrivenNode(boolean decides) {
    this(
        new NodeMachine(DrivenNode::settings, 1),
        new LocalMember(A, false, Set.of(A, B, C), Map.of(), false),
        decides);
  }

  public DrivenNode(NodeMachine machine, LocalMember member, boolean decides) {
    this.machine = machine;
    this.decides = decides;
    state = machine.started(member);
  }

  /**
   * A node that decides only on {@link #decide}, so that a test can {@link #begin} any operation.
   */
  public static DrivenNode undecided() {
    return new DrivenNode(false);
  }

  /** The defaults, but for {@code ttl}, {@code primary_start_timeout} and quorum mode. */
  public static DynamicSettings settings(Map<String, Object> config) {
    Function<String, Optional<Duration>> seconds =
        key -> Optional.ofNullable(config.get(key)).map(it -> Duration.ofSeconds((Integer) it));
    var mode =
        switch (String.valueOf(config.get("synchronous_mode"))) {
          case "quorum" -> SyncMode.QUORUM;
          case "on" -> SyncMode.PRIORITY;
          default -> SyncMode.OFF;
        };
    return DynamicSettings.builder()
        .ttl(seconds.apply("ttl").orElse(Duration.ofSeconds(5)))
        .synchronous(
            mode == SyncMode.OFF
                ? SyncPolicy.ASYNCHRONOUS
                : new SyncPolicy(
                    mode,
                    config.containsKey("synchronous_mode_strict"),
                    1,
                    OptionalLong.empty(),
                    SyncPolicy.GRACE_PERIOD))
        .primaryStartTimeout(seconds.apply("primary_start_timeout"))
        .routing(
            new RoutingSettings(
                Stream.ofNullable(config.get("virtual_ip")).map(String::valueOf).toList(),
                List.of(),
                Optional.empty(),
                0))
        .prewarmRate(config.containsKey("prewarm") ? 1 << 20 : 0)
        .build();
  }

  /** Every step is taken twice, which shows that it has not changed the state that it was given. */
  public void take(NodeInput input) {
    var before = state.toString();
    var step = machine.step(state, input);
    assertThat(machine.step(state, input)).isEqualTo(step);
    assertThat(state).hasToString(before);
    state = step.state();
    effects.addAll(step.effects());
    if (decides && step.effects().stream().anyMatch(NodeEffect.PrepareDecision.class::isInstance)) {
      decide();
    }
  }

  public void decide() {
    take(
        new NodeInput.Decide(
            now,
            new HostObservations(
                guardian,
                sync,
                tags,
                false,
                Optional.empty(),
                PrimaryDuties.NONE,
                0,
                Optional.empty())));
  }

  /** The effects of this type since the last call for it. */
  public <T extends NodeEffect> List<T> drain(Class<T> type) {
    var found = effects.stream().filter(type::isInstance).map(type::cast).toList();
    effects.removeIf(type::isInstance);
    return found;
  }

  public List<OperatorAnswer> answers() {
    return drain(NodeEffect.Answer.class).stream().map(NodeEffect.Answer::answer).toList();
  }

  public void pass(Duration time) {
    now = now.plus(time);
    take(new NodeInput.Poll(now));
  }

  /** Lets the time pass for which a primary takes no new sessions before a planned stop. */
  public void passDrain() {
    pass(PlannedStopRules.DRAIN);
  }

  public void lease(LeaseView lease) {
    hear(lease, state.orders());
  }

  public void leads(ClusterRecord record) {
    lease(
        new LeaseView.Mine(
            new Ballot(record.term(), A, new StoreId("a")), now.plusSeconds(600), record));
  }

  /** Leads with an idle primary whose configuration is written. */
  public void leadsAsPrimary(ClusterRecord record) {
    leads(record);
    see(Samples.primary());
    assertThat(state.work().busy()).contains(Operation.CONFIGURE);
    end();
    see(Samples.primary());
    drain(NodeEffect.OnOperation.class);
  }

  public void orders(ElectionOrders orders) {
    hear(state.lease(), orders);
  }

  /** These members have answered this node's heartbeats. */
  public void present(Set<NodeId> nodes) {
    present = nodes;
    lease(state.lease());
  }

  private void hear(LeaseView lease, ElectionOrders orders) {
    take(
        new NodeInput.Leadership(
            now,
            new ElectionView(
                    lease,
                    orders,
                    Optional.of(incarnation),
                    present,
                    false,
                    false,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    storeFull,
                    Optional.empty(),
                    Duration.ZERO,
                    Optional.empty(),
                    Map.of(),
                    state.requests().releases() - unprocessedReleases,
                    Optional.empty())
                .with(fenced)));
  }

  public void members(MemberStatus... members) {
    var all = new TreeMap<NodeId, MemberStatus>();
    List.of(members).forEach(it -> all.put(it.node(), it));
    take(new NodeInput.MembersHeard(now, all));
  }

  public void see(Seen seen) {
    see(seen, false, false);
  }

  void see(Seen seen, boolean ending, boolean postmasterRuns) {
    var postmaster =
        Optional.of(new Observation.Postmaster(1, 1)).filter(_ -> seen instanceof Seen.Up);
    take(
        new NodeInput.Observed(
            now,
            new Observation(
                state.work().epoch(), seen, postmaster, ending, Optional.of(incarnation)),
            postmasterRuns));
  }

  public NodeTurn turn() {
    return machine.turn(state, now);
  }

  /** Begins an operation as if the policy had decided it, and the gate had allowed it. */
  public void begin(Decision decision) {
    var ungated =
        new NodeMachine(machine.settings(), machine.timeScale(), new SafetyGate(Set.of()));
    var turn = ungated.turn(state, now);
    OperationRules.begin(turn, decision);
    state = turn.node();
  }

  /** Decides, and expects this operation. */
  public void begins(Operation operation) {
    decide();
    assertThat(state.work().busy()).as(effects::toString).contains(operation);
  }

  public void end() {
    end(new Learned.Nothing());
  }

  public void end(Learned learned) {
    end(new OperationResult(state.work().busy().orElseThrow(), new Outcome.Done(""), learned));
  }

  public void end(OperationResult result) {
    take(new NodeInput.OperationEnded(now, result, false));
  }

  public void fail(String why) {
    end(OperationResult.of(state.work().busy().orElseThrow(), new Outcome.Failed(why)));
  }

  Instance instance() {
    return state.instance(now);
  }

  public HaView view() {
    return PolicyView.of(turn());
  }

  /** What the election is told at this point. */
  public LocalPostgres report() {
    var turn = turn();
    ElectionReport.send(turn);
    state = turn.node();
    return state.reported().local().orElseThrow();
  }
}
