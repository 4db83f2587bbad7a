package dev.matriarch.simulator.world;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.TimelineReservation;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Demotes a healthy cluster, lets it follow a source that fails over and vanishes, and promotes it.
 * Faults interrupt each step.
 */
public final class StandbyDrill {
  private static final long LOOK_EVERY_US = 100_000;
  private static final long WITHIN_US = 60_000_000;

  /** What differs between the built-in election and etcd. */
  public interface Cluster {
    /** The agent's supervisor; empty while the agent is down. */
    Optional<Supervisor> supervisor(Host host);

    /** Asks this member to add or remove {@code standby_cluster}. */
    void ask(Host host, boolean standby);

    void isolate(Host host, long forUs);

    /** Checks the invariants that hold at every instant. */
    void check();

    /** The source's WAL counts from now on, and no longer what the cluster has acknowledged. */
    void forgetCommits();
  }

  private final World<?> world;
  private final Cluster cluster;
  private final Dice dice;
  private final SourceCluster source;
  private long faultsUntilUs;
  private boolean demoted;

  public StandbyDrill(World<?> world, Cluster cluster) {
    this.world = world;
    this.cluster = cluster;
    dice = world.dice.stream("standby drill");
    source = new SourceCluster(world);
    world.addSource(source);
  }

  /** Ends when the promotion is stored; the caller awaits the recovery. */
  public void run() {
    var earlier = leader().orElseThrow().postgres.wal.orElseThrow();
    disturb(dice.between(0, 3_000_000));
    change(true);
    await(
        "the demotion does not finish",
        () -> leader().flatMap(this::record).filter(this::isReserved).isPresent());
    demoted = true;
    cluster.forgetCommits();
    var last = leader().orElseThrow().postgres.wal.orElse(earlier);
    var used = world.hosts().stream().mapToInt(it -> it.postgres.timeline()).max().orElseThrow();
    source.promote(dice.hits(0.7) ? last : earlier, used + (int) dice.between(1, 20));
    disturb(dice.between(5_000_000, 15_000_000));
    await("the standby cluster does not follow its source", () -> isCalm() && follows());
    world.marks.reached(Mark.FOLLOWED_A_SOURCE);
    leader()
        .filter(it -> record(it).filter(ClusterRecord::usesEtcd).isPresent())
        .ifPresent(this::loseKeyInPause);
    demoted = false;
    disturb(dice.between(0, 3_000_000));
    change(false);
    await("the faults do not end", this::isCalm);
  }

  /** The agent is away for longer than its lease, while PostgreSQL keeps following the source. */
  private void loseKeyInPause(Host leader) {
    var modes = new ModeDrill(world, cluster);
    await("the standby cluster cannot be paused", () -> modes.enter(leader, Mode.PAUSED));
    leader.restartAgent(15_000_000);
    await(
        "the standby leader does not take its key again",
        () -> leader().equals(Optional.of(leader)));
    await("the standby cluster cannot be resumed", () -> modes.enter(leader, Mode.RUNNING));
  }

  private boolean isReserved(ClusterRecord record) {
    return record.followsSource()
        && leader()
            .filter(it ->
                it.postgres.phase == Postgres.Phase.STANDBY
                    && !TimelineReservation.isUsedUp(record, it.postgres.timeline()))
            .isPresent();
  }

  private void change(boolean standby) {
    world.trace.note(
        source.id, () -> "*** an operator " + (standby ? "demotes" : "promotes") + " the cluster");
    await(
        "standby_cluster cannot be changed",
        () -> {
          var host = leader().orElseGet(() -> dice.of(world.hosts()));
          var record = record(host);
          var isDone =
              leader().isPresent()
                  && record.filter(it -> StandbyCluster.isIn(it.config()) == standby).isPresent();
          if (!isDone && record.isPresent()) {
            cluster.ask(host, standby);
            world.time.runUntil(world.time.nowUs() + 3 * LOOK_EVERY_US, this::check);
          }
          return isDone;
        });
  }

  private Optional<ClusterRecord> record(Host host) {
    return cluster.supervisor(host).flatMap(it -> it.node().record());
  }

  private Optional<Host> leader() {
    return world.hosts().stream()
        .<Host>map(it -> it)
        .filter(host ->
            cluster
                .supervisor(host)
                .filter(it ->
                    it.node().lease() instanceof LeaseView.Mine mine
                        && host.now().compareTo(mine.until()) < 0)
                .isPresent())
        .findFirst();
  }

  private boolean isCalm() {
    return world.time.nowUs() > faultsUntilUs
        && world.hosts().stream().allMatch(it -> it.agent().isUp());
  }

  private boolean follows() {
    var wal = source.postgres.wal.orElseThrow();
    return source.on
        && leader().filter(it -> it.postgres.replication.follows(source)).isPresent()
        && world.hosts().stream().filter(it -> it.postgres.replication.follows(source)).count() == 1
        && world.hosts().stream()
            .filter(it ->
                !it.witness
                    && it.postgres
                        .wal
                        .filter(own -> !own.systemIdentifier().equals(wal.systemIdentifier()))
                        .isEmpty())
            .allMatch(it ->
                it.postgres.phase == Postgres.Phase.STANDBY
                    && it.postgres.replication.isFedBy(source)
                    && it.postgres
                        .wal
                        .filter(own ->
                            own.timeline() == wal.timeline()
                                && own.isPrefixOf(wal)
                                && own.end() > wal.end() - 400)
                        .isPresent());
  }

  private void disturb(long forUs) {
    var untilUs = world.time.nowUs() + forUs;
    faultsUntilUs = Math.max(faultsUntilUs, untilUs + 3_000_000);
    for (var atUs = dice.exponential(800_000); atUs < forUs; atUs += dice.exponential(1_500_000)) {
      world.time.after(atUs, this::strike);
    }
  }

  private void strike() {
    var host = leader().filter(_ -> dice.hits(0.6)).orElseGet(() -> dice.of(world.hosts()));
    var forUs = dice.between(50_000, 3_000_000);
    var kind = (int) dice.between(0, demoted ? 8 : 6);
    host.note(() -> "*** fault %d for %d us".formatted(kind, forUs));
    switch (kind) {
      case 0 -> host.restartAgent(forUs);
      case 1 -> host.postgres.died();
      case 2 -> cluster.isolate(host, forUs);
      case 3 -> cluster.supervisor(host).ifPresent(_ -> host.agent().pause(forUs));
      case 4 -> cluster.supervisor(host).ifPresent(_ -> host.crash(forUs));
      case 5 -> stall(dice.of(world.hosts()), forUs);
      case 6 -> cluster.supervisor(host).ifPresent(this::switchOver);
      case 7 -> source.failOver();
      default -> source.vanish(forUs);
    }
  }

  private void stall(Host host, long forUs) {
    host.stalled = true;
    world.time.after(forUs, () -> host.stalled = false);
  }

  private void switchOver(Supervisor supervisor) {
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.SWITCHOVER, Optional.empty(), Optional.empty());
    supervisor.switchOver(
        request,
        answer -> {
          if (demoted && answer.result() == OperatorAnswer.Result.DONE) {
            world.marks.reached(Mark.STANDBY_LEADER_SWITCHED_OVER);
          }
        });
  }

  private void check() {
    cluster.check();
    for (var host : world.hosts()) {
      Violation.require(
          !demoted || host.postgres.phase != Postgres.Phase.PROMOTING,
          () -> host.id + " is promoted in a standby cluster");
    }
  }

  /** A demoted leader ends its synchronous set. */
  static void requireCopies(Host leader, SyncSet set) {
    var wal = leader.postgres.wal.orElseThrow();
    var copies =
        leader.world.hosts().stream()
            .filter(it -> it.postgres.wal.filter(wal::isPrefixOf).isPresent())
            .count();
    Violation.require(
        copies >= set.copies(),
        () ->
            "%s ends the demotion with its last WAL on %d of %d members"
                .formatted(leader.id, copies, set.copies()));
  }

  private void await(String otherwise, BooleanSupplier done) {
    var boundUs = Math.max(world.time.nowUs(), faultsUntilUs) + WITHIN_US;
    while (!done.getAsBoolean()) {
      if (world.time.nowUs() > boundUs) {
        throw new LivenessFailure(otherwise);
      }
      world.time.runUntil(world.time.nowUs() + LOOK_EVERY_US, this::check);
    }
  }
}
