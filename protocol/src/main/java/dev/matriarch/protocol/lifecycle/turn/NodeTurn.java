package dev.matriarch.protocol.lifecycle.turn;

import dev.matriarch.protocol.gate.GateRule;
import dev.matriarch.protocol.gate.Intent;
import dev.matriarch.protocol.lifecycle.state.ElectionRequests;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.NodeStep;
import dev.matriarch.protocol.lifecycle.state.Reported;
import dev.matriarch.protocol.lifecycle.state.client.ClientRoutes;
import dev.matriarch.protocol.lifecycle.state.commit.CommitWatch;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.lifecycle.state.commit.Writes;
import dev.matriarch.protocol.lifecycle.state.heard.HeardElection;
import dev.matriarch.protocol.lifecycle.state.heard.HeardMembers;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.request.Replacement;
import dev.matriarch.protocol.lifecycle.state.request.Restart;
import dev.matriarch.protocol.lifecycle.state.request.Switchover;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.state.request.Tasks;
import dev.matriarch.protocol.lifecycle.state.server.Cascade;
import dev.matriarch.protocol.lifecycle.state.server.Cures;
import dev.matriarch.protocol.lifecycle.state.server.Eligibility;
import dev.matriarch.protocol.lifecycle.state.server.Failures;
import dev.matriarch.protocol.lifecycle.state.server.GuardianWatch;
import dev.matriarch.protocol.lifecycle.state.server.Health;
import dev.matriarch.protocol.lifecycle.state.server.Rejoining;
import dev.matriarch.protocol.lifecycle.state.server.Retries;
import dev.matriarch.protocol.lifecycle.state.server.SeenPostgres;
import dev.matriarch.protocol.lifecycle.state.server.SlotWatch;
import dev.matriarch.protocol.lifecycle.state.server.WalFence;
import dev.matriarch.protocol.lifecycle.state.server.Work;
import dev.matriarch.protocol.lifecycle.state.server.Yielding;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A mutable copy of the node's state during one step. Rules update its fields and add effects;
 * nothing outside the step sees it.
 */
public final class NodeTurn {
  /** Added to the lease, so that another member is elected while this one counts as failed. */
  private static final Duration BACK_OFF = Duration.ofSeconds(5);

  private final double timeScale;
  private final BiFunction<NodeTurn, Intent, Optional<GateRule>> gate;
  public final Function<Map<String, Object>, DynamicSettings> settings;
  public final Duration now;
  public final LocalMember member;
  public HostObservations readings;
  public HeardElection election;
  public DynamicSettings dynamic;
  public HeardMembers members;
  public SeenPostgres postgres;
  public Work work;
  public Retries retries;
  public Eligibility eligibility;
  public Rejoining rejoining;
  public Cascade cascade;
  public Failures failures;
  public WalFence walFence;
  public GuardianWatch guardian;
  public Tasks tasks;
  public AgentStop stop;
  public Optional<Switchover> switchover;
  public Optional<SwitchoverOrder> handover;
  public Optional<Restart> restart;
  public Optional<PlannedStop> plannedStop;
  public MajorUpgrade upgrade;
  public Replacement replacement;
  public SyncProgress sync;
  public CommitWatch commits;
  public Writes writes;
  public Health health;
  public Cures cures;
  public SlotWatch slots;
  public Yielding yielding;
  public ClientRoutes clients;
  public ElectionRequests requests;
  public Reported reported;

  private final List<NodeEffect> effects = new ArrayList<>();
  private final List<NodeEffect> last = new ArrayList<>();

  public NodeTurn(
      Function<Map<String, Object>, DynamicSettings> settings,
      double timeScale,
      BiFunction<NodeTurn, Intent, Optional<GateRule>> gate,
      NodeState state,
      Duration now) {
    this.settings = settings;
    this.timeScale = timeScale;
    this.gate = gate;
    this.now = now;
    member = state.member();
    readings = state.readings();
    election = state.election();
    dynamic = state.dynamic();
    members = state.members();
    postgres = state.postgres();
    work = state.work();
    retries = state.retries();
    eligibility = state.eligibility();
    rejoining = state.rejoining();
    cascade = state.cascade();
    failures = state.failures();
    walFence = state.walFence();
    guardian = state.guardian();
    tasks = state.tasks();
    stop = state.stop();
    switchover = state.switchover();
    handover = state.handover();
    restart = state.restart();
    plannedStop = state.plannedStop();
    upgrade = state.upgrade();
    replacement = state.replacement();
    sync = state.sync();
    commits = state.commits();
    writes = state.writes();
    health = state.health();
    cures = state.cures();
    slots = state.slots();
    yielding = state.yielding();
    clients = state.clients();
    requests = state.requests();
    reported = state.reported();
  }

  /** The state as it is at this point of the step. */
  public NodeState node() {
    return new NodeState(
        member,
        readings,
        election,
        dynamic,
        members,
        postgres,
        work,
        retries,
        eligibility,
        rejoining,
        cascade,
        failures,
        walFence,
        guardian,
        tasks,
        stop,
        switchover,
        handover,
        restart,
        plannedStop,
        upgrade,
        replacement,
        sync,
        commits,
        writes,
        health,
        cures,
        slots,
        yielding,
        clients,
        requests,
        reported);
  }

  public NodeStep result() {
    effects.addAll(last);
    return new NodeStep(node(), Collections.unmodifiableList(effects));
  }

  public Instance instance() {
    return node().instance(now);
  }

  /** The rule of the gate that {@code intent} would break at this point of the step. */
  Optional<GateRule> refusal(Intent intent) {
    return gate.apply(this, intent);
  }

  public Duration scaled(Duration wait) {
    return Duration.ofNanos(Math.round((double) wait.toNanos() * timeScale));
  }

  public Duration after(Duration wait) {
    return now.plus(scaled(wait));
  }

  public boolean hasCome(Duration time) {
    return now.compareTo(time) >= 0;
  }

  public Duration endOfBackOff() {
    return after(BACK_OFF).plus(dynamic.ttl());
  }

  public void emit(NodeEffect effect) {
    effects.add(effect);
  }

  /** After the status is published, so that an operator who has an answer can see its result. */
  public void emitLast(NodeEffect effect) {
    last.add(effect);
  }

  public void info(String text) {
    emit(new NodeEffect.Log(NodeEffect.Log.Level.INFO, text));
  }

  public void warn(String text) {
    emit(new NodeEffect.Log(NodeEffect.Log.Level.WARN, text));
  }

  public void observe() {
    if (!member.witness()) {
      emit(new NodeEffect.Observe(work.epoch()));
      guardian = guardian.checkDue();
    }
  }
}
