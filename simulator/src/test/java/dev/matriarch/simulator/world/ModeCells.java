package dev.matriarch.simulator.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.ScheduleRules;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationPolicy;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import dev.matriarch.simulator.mark.Mark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * Takes a healthy cluster into a mode, makes a request that {@link Request} allows there, and
 * awaits its effect. The simulator has no calendar and no passwords, so a schedule is due at once,
 * and a rotation is only admitted.
 */
public final class ModeCells {
  private static final long SECOND_US = 1_000_000;
  private static final long LEASE_ENDED_US = 20 * SECOND_US;

  public final ModeDrill drill;
  public final Host leader;
  public final Host standby;
  private final World<?> world;
  private final StandbyDrill.Cluster cluster;
  private final Mode mode;

  public ModeCells(World<?> world, StandbyDrill.Cluster cluster, Mode mode) {
    this.world = world;
    this.cluster = cluster;
    this.mode = mode;
    drill = new ModeDrill(world, cluster);
    world.hosts().forEach(Host::start);
    drill.pass(LEASE_ENDED_US);
    leader = drill.primary().orElseThrow();
    standby = world.hosts().stream().filter(it -> !it.equals(leader)).findFirst().orElseThrow();
    Stream.of(Mode.values()).filter(mode::includes).forEach(this::enter);
  }

  /** The mode and the request of each allowed cell. */
  public static Stream<Arguments> allowed(Backend backend) {
    return Stream.of(Mode.values())
        .flatMap(mode ->
            Stream.of(Request.values())
                .filter(it -> it.refusal(mode, backend).isEmpty())
                .map(it -> Arguments.of(mode, it)));
  }

  /**
   * Makes the request.
   *
   * @param ofBackend makes those that differ between the backends
   */
  public void reach(Request request, Consumer<Request> ofBackend) {
    Runnable made =
        switch (request) {
          case PAUSE -> () -> enter(Mode.PAUSED);
          case RESUME, START -> () -> enter(Mode.RUNNING);
          case STOP -> () -> enter(Mode.STOPPED);
          case HAND_BACK -> this::handBack;
          case CONFIGURE -> this::configure;
          case SWITCHOVER_TO_ANY -> () -> switchOver(Kind.SWITCHOVER, leader, Optional.empty());
          case SWITCHOVER -> () -> switchOver(Kind.SWITCHOVER, leader, Optional.of(standby));
          case FAILOVER -> this::failOver;
          case SCHEDULE_SWITCHOVER -> this::scheduleSwitchover;
          case RESTART, SCHEDULE_RESTART -> this::restart;
          case REINITIALIZE -> this::reinitialize;
          case CHANGE_ROLE -> this::demote;
          case ROTATE_ROLES -> this::admitRotation;
          case CHANGE_MEMBERS, UPGRADE, RESTORE, ACCEPT_DATA, RECOVER_MAJORITY, LEAVE_ETCD ->
              () -> ofBackend.accept(request);
        };
    made.run();
  }

  private void enter(Mode wanted) {
    assertThat(drill.enter(leader, wanted)).as("entered %s", wanted).isTrue();
    await(
        "all members in " + wanted,
        () ->
            world.hosts().stream()
                .allMatch(
                    it -> node(it).mode() == wanted && it.postgres.runs() != wanted.isStopped()));
    if (!wanted.isStopped()) {
      await("the primary", () -> drill.primary().equals(Optional.of(leader)));
    }
    drill.pass(3 * SECOND_US);
  }

  private void handBack() {
    if (mode == Mode.STOPPED) {
      enter(Mode.HANDING_BACK);
    }
    enter(Mode.HANDED_BACK);
  }

  private void configure() {
    var record = node(leader).record().orElseThrow();
    var config = new HashMap<>(record.config());
    config.put("edited", true);
    ((Leadership) leader.agent())
        .propose(new RecordChange.Configure(config, record.ttlMs(), Optional.of(record.config())));
    await("the change", () -> node(standby).record().orElseThrow().config().equals(config));
    assertThat(node(standby).mode()).isEqualTo(mode);
  }

  private void switchOver(Kind kind, Host asked, Optional<Host> candidate) {
    var request = new SwitchoverRequest(kind, Optional.empty(), candidate.map(it -> it.id));
    requireDone(reply -> supervisor(asked).switchOver(request, reply));
  }

  /** In a stop, the leader is lost first. In a hand-back it returns, and is the candidate. */
  private void failOver() {
    var candidate = mode.isHandingBack() ? leader : standby;
    if (mode.isStopped()) {
      leader.crash(mode.isHandingBack() ? SECOND_US : 10 * LEASE_ENDED_US);
      drill.pass(LEASE_ENDED_US);
    }
    world.slots.failoverForced();
    switchOver(Kind.FAILOVER, mode.isStopped() ? candidate : leader, Optional.of(candidate));
    await("the new leader", () -> node(candidate).holdsLease());
  }

  private void scheduleSwitchover() {
    var planned = new ScheduledSwitchover("2030-01-01T00:00:00Z", leader.id, Optional.empty());
    assertThat(ScheduleRules.obstacle(planned, supervisor(leader).view())).isEmpty();
    switchOver(Kind.SWITCHOVER, leader, Optional.empty());
  }

  private void restart() {
    var starts = standby.postgres.startCount();
    requireDone(supervisor(standby)::restartPostgres);
    assertThat(standby.postgres.startCount()).isGreaterThan(starts);
  }

  private void reinitialize() {
    var starts = standby.postgres.startCount();
    supervisor(standby).later(0, now -> new NodeInput.TaskAsked(now, NodeTask.REBUILD));
    await(
        "the new copy",
        () ->
            standby.postgres.startCount() > starts && standby.postgres.replication.follows(leader));
  }

  private void demote() {
    new StandbyDrill(world, cluster).run();
    assertThat(world.marks.count(Mark.FOLLOWED_A_SOURCE)).isOne();
  }

  private void admitRotation() {
    var etcd = new EtcdReport(Optional.empty(), Optional.empty(), EtcdSpace.UNKNOWN);
    var view =
        supervisor(leader)
            .view()
            .withStore(node(leader).record().filter(ClusterRecord::usesEtcd).map(_ -> etcd));
    var all = Set.copyOf(view.allMembers());
    assertThat(
            RotationPolicy.obstacle(
                view, all, List.of(Account.values()), view.leaseUntil().minusNanos(1)))
        .isEmpty();
  }

  private void requireDone(Consumer<Consumer<OperatorAnswer>> request) {
    var answers = new ArrayList<OperatorAnswer>();
    request.accept(answers::add);
    await("the answer", () -> !answers.isEmpty());
    assertThat(answers.getFirst().result())
        .as(answers.getFirst().text())
        .isEqualTo(OperatorAnswer.Result.DONE);
  }

  public void await(String what, BooleanSupplier condition) {
    assertThat(drill.await(condition)).as(what).isTrue();
  }

  public Supervisor supervisor(Host host) {
    return cluster.supervisor(host).orElseThrow();
  }

  public NodeState node(Host host) {
    return supervisor(host).node();
  }
}
