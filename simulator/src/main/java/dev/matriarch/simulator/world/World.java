package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Trace;
import dev.matriarch.simulator.basis.VirtualTime;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Conditions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One cluster and everything that happens to it. A subclass adds what decides on leadership, with
 * the faults and invariants that belong to it.
 */
@SuppressWarnings("this-escape") // The archive and the machine use the world only once it runs.
public abstract class World<H extends Host> {
  public final Dice dice;
  public final Conditions conditions;
  public final Mutation mutation;
  public final VirtualTime time = new VirtualTime();
  public final Marks marks = new Marks();
  public final Trace trace;
  public final Slots slots = new Slots(this);
  public final Clients clients = new Clients(this);
  public final ArbitraryOperations arbitrary = new ArbitraryOperations(this);

  /** The members' {@code bootstrap.system_identifier}. */
  public Optional<String> pinnedData = Optional.empty();

  /** False once the faults have ended. */
  public boolean injectsFaults = true;

  /** Whether agents make test connections, which the faults of logins and ports need. */
  public boolean testsConnections;

  final Archive archive = new Archive(this);
  final NodeMachine machine;
  private final Map<NodeId, H> byId = new HashMap<>();
  private final List<H> hosts = new ArrayList<>();
  private Optional<SourceCluster> source = Optional.empty();
  private long lastId;
  private int schedules;

  protected World(
      Dice dice, Conditions conditions, Mutation mutation, Optional<Consumer<String>> listener) {
    this.dice = dice;
    this.conditions = conditions;
    this.mutation = mutation;
    trace = new Trace(time, listener);
    machine = new NodeMachine(this::settings, conditions.timeScale());
  }

  /** Injects faults for a while, and then requires the cluster to recover. */
  public abstract void run();

  /** After a run that has ended with a healthy cluster: runs the {@link CandidateDrill}. */
  public abstract void drillCandidates();

  /** After a run that has ended with a healthy cluster: runs {@link ModeDrill#handBack}. */
  public abstract void handBack();

  /** The dynamic configuration of a new cluster. */
  public abstract Map<String, Object> bootstrapConfig();

  protected abstract DynamicSettings settings(Map<String, Object> config);

  /** Whether the PostgreSQL on {@code to} can reach the one on {@code from}. */
  public abstract boolean linked(NodeId from, NodeId to);

  /** Clients have written to this primary. */
  protected abstract void written(Host primary);

  /** A promotion has created a timeline on top of the WAL {@code before}. */
  protected abstract void promoted(Host primary, Wal before);

  /** The agent of an elected standby is about to promote it. */
  protected void aboutToPromote(Host standby) {}

  /** Whether no two timelines have the same number. Patroni does not ensure that. */
  protected boolean numbersTimelines() {
    return true;
  }

  /** Whether the cluster could still elect a leader if this host lost its data. */
  protected boolean canSpareData(Host host) {
    return false;
  }

  /** Whether the others may leave etcd without a member, which then waits for its operator. */
  protected boolean leavesMembersBehind() {
    return false;
  }

  /** Some processes of this primary use a new {@code synchronous_standby_names} already. */
  protected void settingChanges(Host primary) {}

  protected final void add(H host) {
    hosts.add(host);
    byId.put(host.id, host);
  }

  public final List<H> hosts() {
    return hosts;
  }

  public final H host(NodeId id) {
    return Objects.requireNonNull(byId.get(id));
  }

  final void addSource(SourceCluster added) {
    source = Optional.of(added);
  }

  /** A member, or the source of a standby cluster. */
  final Host server(NodeId id) {
    return source.filter(it -> it.id.equals(id)).<Host>map(it -> it).orElseGet(() -> host(id));
  }

  final boolean reaches(Host from, Host to) {
    return from instanceof SourceCluster
        ? from.on
        : linked(from.id, to.id)
            && !from.postgres.faults.portBlocked
            && !to.postgres.faults.cannotConnect;
  }

  public final long nextId() {
    return ++lastId;
  }

  /**
   * A delay up to {@code usualUs}, or with this probability during the faults up to {@code lateUs}.
   */
  final long delayUs(long usualUs, double probability, long lateUs) {
    return dice.between(100, injectsFaults && dice.hits(probability) ? lateUs : usualUs);
  }

  /** Only the built-in election can replace the data. */
  protected boolean wasChosen(RecordChange.Replace change) {
    return false;
  }

  /** An operator has agreed to lose the commits so far. */
  protected void commitsGivenUp() {}

  /** Runs the action at random intervals with this mean, until the faults end. */
  public final void repeatDuringFaults(long meanUs, Runnable action) {
    repeatDuringFaults(dice.stream("schedule " + schedules++), meanUs, action);
  }

  private void repeatDuringFaults(Dice intervals, long meanUs, Runnable action) {
    time.after(
        intervals.exponential(meanUs),
        () -> {
          if (injectsFaults) {
            action.run();
            repeatDuringFaults(intervals, meanUs, action);
          }
        });
  }
}
