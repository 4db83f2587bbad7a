package dev.matriarch.protocol.sim;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sim.basis.Wal;
import dev.matriarch.protocol.sim.mark.Mark;
import dev.matriarch.protocol.sim.mutation.Mutation;
import dev.matriarch.protocol.sync.SyncSetting;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Makes PostgreSQL follow the lease, and tells the election what PostgreSQL does. */
final class Supervisor {
  private static final long IDENTIFY_EVERY_US = 300_000;
  private static final long POSITION_EVERY_US = 100_000;

  private final Host host;
  private final World world;
  private final Agent agent;
  private final Postgres postgres;

  /** An operation that is under way in the agent. */
  boolean acting;

  final SyncDriver driver;
  final Rejoining rejoining;
  private final Fence fence;

  private Optional<Integer> promotesTo = Optional.empty();
  private Optional<LocalPostgres> reported = Optional.empty();
  private Optional<Handover> handover = Optional.empty();
  private Optional<Duration> told = Optional.empty();
  private long reportedAtUs;
  private long lastReportUs;
  private long lastLineUs;
  private long identifiedUs = Long.MIN_VALUE / 2;
  private long patienceUntilUs = -1;

  private boolean left; // a primary may run on without a lease
  private Optional<Long> guardedFor = Optional.empty();

  /** An operator's order has ended PostgreSQL, and the agent starts it again. */
  private boolean endedHere;

  private record Handover(Optional<NodeId> successor) {}

  Supervisor(Host host, Agent agent) {
    this.host = host;
    this.agent = agent;
    world = host.world;
    postgres = host.postgres;
    driver = new SyncDriver(host);
    rejoining = new Rejoining(host, agent, this);
    fence = new Fence(host, agent, this);
  }

  void poll() {
    if (!agent.paused()) {
      postgres.write(world.dice.between(0, 40));
      act();
      reportIfNew();
    }
    agent.later(world.dice.between(20_000, 60_000), this::poll);
  }

  /** An operator asks to hand over; only a leader does. */
  void handOver(Optional<NodeId> successor) {
    if (agent.view() instanceof LeaseView.Mine) {
      handover = Optional.of(new Handover(successor));
    }
  }

  private void act() {
    var orders = agent.orders();
    orders.incarnation().filter(_ -> postgres.wal.isPresent()).ifPresent(postgres::numbered);
    if (fence.keep(orders)) {
      return;
    }
    var view = agent.view();
    if (view instanceof LeaseView.Mine mine) {
      patienceUntilUs = -1;
      if (handover.isPresent()) {
        handOverNow();
      } else {
        guard(mine, orders.guardFor());
        lead(mine);
      }
      return;
    }
    handover = Optional.empty();
    if (acting || postgres.stopping || Pauses.leavesAlone(postgres, view, endedHere)) {
      return;
    }
    switch (postgres.phase) {
      case PRIMARY, PROMOTING -> stepDown(view);
      case STOPPED -> {
        if (rejoining.isForeign()) {
          rejoining.follow(view);
        } else {
          startStandby();
        }
      }
      case STANDBY -> {
        if (host.guardian.armed()) {
          line(host.guardian::disarmed);
        }
        rejoining.follow(view);
      }
      case NONE, REBUILDING -> rejoining.follow(view);
    }
  }

  /** A leader of old may wait for its candidacy to go on; its guardian does not wait. */
  private void stepDown(LeaseView view) {
    if (view instanceof LeaseView.Vacant && world.setup.isOnlyDisturbed()) {
      return; // as the agent does: the primary runs until its guardian's deadline
    }
    if (view instanceof LeaseView.Vacant && patienceUntilUs < 0) {
      var patience = world.dice.hits(0.3) ? 0 : world.dice.between(0, 1_500_000);
      patienceUntilUs = world.time.nowUs() + patience;
    }
    var waits = view instanceof LeaseView.Vacant && world.time.nowUs() < patienceUntilUs;
    if (!waits && !host.isStubborn()) {
      postgres.stop();
    }
  }

  // --- leading ----------------------------------------------------------------------------------

  /** In a pause nothing ends the primary, and it may need the deadline again. */
  private void guard(LeaseView.Mine mine, Optional<Long> change) {
    var paused = mine.record().isPaused() && change.isEmpty();
    guardedFor = guardedFor.filter(it -> change.equals(Optional.of(it)));
    if (paused && postgres.phase == Postgres.Phase.PRIMARY && !acting) {
      if (!left) {
        left = true;
        told = Optional.empty();
        line(() -> {
          host.guardian.disarmed();
          world.marks.reached(Mark.LEFT_TO_RUN);
        });
      }
      return;
    }
    left = false;
    renew(mine.until());
    if (change.isPresent() && !guardedFor.equals(change)) {
      if (world.mutation == Mutation.RESUMED_UNGUARDED) {
        guardedFor = change;
      } else {
        line(() -> guardedFor = change);
      }
    }
  }

  private void renew(Duration until) {
    if (told.equals(Optional.of(until))) {
      return;
    }
    told = Optional.of(until);
    var left = until.minus(host.now());
    line(() -> {
      var remains = world.mutation == Mutation.GUARDIAN_TOLD_WHAT_REMAINS;
      host.guardian.told(remains ? host.now().plus(left) : until);
    });
  }

  /** Lines reach the guardian in order, but the agent may hang before it writes one. */
  private void line(Runnable written) {
    var now = world.time.nowUs();
    var late = world.hostile && world.dice.hits(world.setup.lateLines());
    if (late) {
      world.marks.reached(Mark.LINE_WAS_LATE);
    }
    var delay = late ? world.dice.between(1_000, 1_500_000) : world.dice.between(100, 2_000);
    lastLineUs = Math.max(lastLineUs + 1, now + delay);
    agent.later(lastLineUs - now, written);
  }

  private void lead(LeaseView.Mine mine) {
    var record = mine.record();
    if (acting || postgres.stopping) {
      return;
    }
    var identity = postgres.wal.map(Wal::systemIdentifier);
    var foreign =
        record.systemIdentifier().isPresent()
            && !record.systemIdentifier().equals(identity)
            && postgres.phase != Postgres.Phase.PRIMARY;
    switch (postgres.phase) {
      case PRIMARY -> {
        if (postgres.timeline() != record.timeline()) {
          postgres.stop();
        } else {
          identify(record);
          driver.drive(mine);
        }
      }
      case PROMOTING -> {}
      case STOPPED -> {
        if (foreign || rejoining.isForeign()) {
          giveUp(Optional.empty());
        } else if (Pauses.leavesAlone(postgres, mine, endedHere)) {
          return;
        } else if (postgres.primaryOnDisk.equals(Optional.of(record.timeline()))) {
          promote(record, Postgres.Phase.STOPPED);
        } else {
          startStandby();
        }
      }
      case STANDBY -> {
        if (!foreign && postgres.timeline() < record.timeline()) {
          promote(record, Postgres.Phase.STANDBY);
        } else {
          giveUp(Optional.empty());
        }
      }
      case NONE -> {
        if (record.systemIdentifier().isEmpty()) {
          initialize();
        } else {
          giveUp(Optional.empty());
        }
      }
      case REBUILDING -> giveUp(Optional.empty());
    }
  }

  private void identify(ClusterRecord record) {
    var now = world.time.nowUs();
    if (record.systemIdentifier().isEmpty() && now - identifiedUs >= IDENTIFY_EVERY_US) {
      identifiedUs = now;
      agent.propose(
          new RecordChange.Identify(postgres.wal.map(Wal::systemIdentifier).orElseThrow()));
    }
  }

  private void initialize() {
    acting = true;
    var data = Wal.initial(host.id + "@" + world.dice.between(1, 1L << 30));
    agent.later(
        world.dice.between(50_000, 400_000),
        () -> {
          acting = false;
          postgres.has(data);
          postgres.primaryOnDisk = Optional.of(1);
          postgres.replication.inForce.configured(driver.settingFor(Optional.empty()));
        });
  }

  private void promote(ClusterRecord record, Postgres.Phase from) {
    var timeline = record.timeline();
    var setting =
        from == Postgres.Phase.STOPPED
            ? driver.settingAtRestart(record.sync())
            : driver.settingFor(record.sync());
    if (world.mutation == Mutation.PROMOTED_WITHOUT_THE_SETTING) {
      setting = new SyncSetting.Unset();
    }
    promote(timeline, from, setting);
  }

  private void promote(int timeline, Postgres.Phase from, SyncSetting setting) {
    if (world.mutation == Mutation.PROMOTION_WITHOUT_LEAVE) {
      if (postgres.phase == from) {
        postgres.promote(timeline, setting);
      }
      return;
    }
    acting = true;
    promotesTo = Optional.of(timeline);
    reportIfNew();
    // After the line that arms the guardian; then the agent may still hang before the signal.
    line(() -> {
      if (!host.guardian.allows()) {
        endPromotion();
        return;
      }
      var hangs = world.hostile && world.dice.hits(world.setup.lateLines());
      var delay = world.dice.between(100, hangs ? 1_500_000 : 3_000);
      agent.later(delay, () -> signal(timeline, from, setting));
    });
  }

  private void signal(int timeline, Postgres.Phase from, SyncSetting setting) {
    // A standby is signalled, whatever the time; PostgreSQL is started by the guardian itself.
    var started = from == Postgres.Phase.STANDBY || host.guardian.allows();
    var fenced =
        agent.orders().fenceFor().isPresent()
            && world.mutation != Mutation.PROMOTED_UNDER_A_NEWER_PROMISE;
    if (postgres.phase == from && started && !fenced) {
      if (from == Postgres.Phase.STOPPED) {
        world.marks.reached(Mark.PRIMARY_RESTARTED_IN_PLACE);
      }
      postgres.promote(timeline, setting);
    }
    endPromotion();
  }

  private void endPromotion() {
    acting = false;
    promotesTo = Optional.empty();
  }

  // --- following --------------------------------------------------------------------------------

  void startStandby() {
    acting = true;
    line(() -> {
      acting = false;
      if (postgres.phase == Postgres.Phase.STOPPED) {
        host.guardian.disarmed();
        postgres.startStandby();
      }
    });
  }

  // --- giving up --------------------------------------------------------------------------------

  private void handOverNow() {
    if (world.mutation == Mutation.RELEASED_BEFORE_STOPPED && postgres.runs()) {
      reportNow(local(Optional.empty()));
      release(handover.flatMap(Handover::successor));
      handover = Optional.empty();
      return;
    }
    if (acting || postgres.stopping) {
      return;
    }
    if (postgres.primaryOn().isPresent()) {
      endedHere = true;
      postgres.stop();
      return;
    }
    line(host.guardian::disarmed);
    giveUp(handover.flatMap(Handover::successor));
    handover = Optional.empty();
  }

  private void giveUp(Optional<NodeId> successor) {
    reportIfNew();
    release(successor);
  }

  private void release(Optional<NodeId> successor) {
    acting = true; // nothing is started again between the decision and the release
    later(() -> {
      acting = false;
      var upTo = postgres.wal.map(Wal::position);
      agent.handle(now ->
          new ElectionInput.GiveUp(
              now,
              successor,
              upTo,
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              agent.jitter()));
    });
  }

  // --- reports ----------------------------------------------------------------------------------

  /** One mailbox: reports and orders reach the election late, but in order. */
  private void later(Runnable action) {
    var now = world.time.nowUs();
    var max = world.dice.hits(0.1) ? 200_000 : 10_000;
    lastReportUs = Math.max(lastReportUs + 1, now + world.dice.between(100, max));
    agent.later(lastReportUs - now, action);
  }

  private LocalPostgres local(Optional<Integer> primaryOn) {
    var position = rejoining.isForeign() ? Optional.<Position>empty() : postgres.position();
    return new LocalPostgres(
        !host.witness
            && !host.lame
            && !rejoining.isForeign()
            && !(postgres.isNumbered() && position.isEmpty()) // nobody knows yet where they end
            && !postgres.hasShutDown()
            && postgres.phase != Postgres.Phase.REBUILDING,
        Optional.of(postgres.wal.isPresent()),
        primaryOn,
        position,
        postgres.phase == Postgres.Phase.REBUILDING
            ? Optional.empty()
            : postgres.wal.map(Wal::systemIdentifier),
        host.priority,
        world.mutation == Mutation.MAXIMUM_LAG_IGNORED ? Long.MAX_VALUE : world.setup.lagMaxBytes(),
        replication(),
        guardedFor);
  }

  private LocalPostgres.Replication replication() {
    var replication = postgres.replication;
    var set = driver.target();
    var lies = world.mutation == Mutation.RECORD_BEFORE_POSTGRES && set.isPresent();
    return new LocalPostgres.Replication(
        postgres.wal.map(_ -> replication.incarnation),
        fence.confirmed(),
        postgres.phase == Postgres.Phase.STANDBY
            ? replication.upstream.map(it -> new WalSource(it.id, replication.upstreamTimeline()))
            : Optional.empty(),
        postgres.phase == Postgres.Phase.STANDBY && replication.receives(),
        postgres.phase == Postgres.Phase.PRIMARY
            ? lies ? Set.of(set) : possible(replication)
            : Set.of(),
        postgres.phase == Postgres.Phase.PRIMARY
            ? lies ? set : replication.proven()
            : Optional.empty());
  }

  private Set<Optional<SyncSet>> possible(Replication replication) {
    var settings =
        world.mutation == Mutation.PROVEN_BEFORE_IN_FORCE
            ? List.of(replication.inForce.goal())
            : replication.inForce.possible();
    return settings.stream().map(SyncSetting::waitsFor).collect(Collectors.toSet());
  }

  void reportIfNew() {
    var local = local(promotesTo.or(postgres::primaryOn));
    var same = reported.filter(it -> unchanged(it, local)).isPresent();
    if (!same || world.time.nowUs() - reportedAtUs >= POSITION_EVERY_US) {
      reportNow(local);
    }
  }

  private static boolean unchanged(LocalPostgres before, LocalPostgres local) {
    return before.able() == local.able()
        && before.primaryOn().equals(local.primaryOn())
        && before.position().isPresent() == local.position().isPresent()
        && before.systemIdentifier().equals(local.systemIdentifier())
        && before.guardedFor().equals(local.guardedFor())
        && before.replication().equals(local.replication());
  }

  private void reportNow(LocalPostgres local) {
    reported = Optional.of(local);
    reportedAtUs = world.time.nowUs();
    later(() -> agent.handle(now -> new ElectionInput.LocalChanged(now, local)));
  }
}
