package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.DetectionSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.EtcdSetup;
import dev.matriarch.simulator.stage.Layout;
import dev.matriarch.simulator.world.CandidateDrill;
import dev.matriarch.simulator.world.Cascades;
import dev.matriarch.simulator.world.Clients;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.ModeDrill;
import dev.matriarch.simulator.world.Slots;
import dev.matriarch.simulator.world.StandbyDrill;
import dev.matriarch.simulator.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** A cluster whose lease is in etcd. */
public final class EtcdWorld extends World<EtcdHost> {
  private static final long HOSTILE_US = 60_000_000;

  final Optional<EtcdRule> off;
  final EtcdSetup setup;

  /** Whether operators want the cluster to leave etcd. */
  final boolean leaves;

  /** Whether etcd becomes full once. */
  final boolean fills;

  /** Never with Patroni members, which do not know {@link Strictness#AFTER_FIRST_STANDBY}. */
  final Strictness strictness;

  final EtcdService service = new EtcdService(this);
  final EtcdReferee referee = new EtcdReferee(this);
  final EtcdMarkReader markReader = new EtcdMarkReader(this);
  final EtcdLosses losses = new EtcdLosses(this);
  final Cascades cascades;
  private final Layout layout;
  private final boolean failsafe;
  private final boolean adopts;

  private EtcdWorld(long seed, Optional<EtcdRule> off, Dice dice, EtcdSetup setup) {
    super(dice, setup.conditions(), Mutation.NONE, Optional.empty());
    this.off = off;
    this.setup = setup;
    failsafe = off.map(EtcdRule::needsFailsafeMode).orElse(seed % 3 == 0);
    leaves = off.map(EtcdRule::needsLeaving).orElse(seed % 3 == 0) && setup.patroni() == 0;
    fills =
        setup.patroni() == 0 && off.map(it -> it == EtcdRule.WAIT_AFTER_FULL).orElse(seed % 5 == 2);
    strictness =
        off.isEmpty() && setup.patroni() == 0 && seed % 13 < 5
            ? Strictness.AFTER_FIRST_STANDBY
            : Strictness.OFF;
    // The adoption suspends the faults, which would end those of slots and clients.
    var isPlain = !Slots.areIn(seed) && !Clients.areIn(seed);
    adopts =
        setup.patroni() == 0
            && off.map(it -> it == EtcdRule.BOOTSTRAP_POSITION).orElse(isPlain && seed % 11 < 2);
    var isFlat = off.isPresent() || leaves || setup.patroni() > 0;
    layout = isFlat ? Layout.flat() : Layout.drawn(seed, false, Mutation.NONE);
    cascades = new Cascades(this, layout);
    for (var number = 0; number < setup.size(); number++) {
      add(new EtcdHost(this, new NodeId("n" + number), number < setup.patroni()));
    }
  }

  public static EtcdWorld drawn(long seed, Optional<EtcdRule> off) {
    var dice = new Dice(seed);
    var raceBackoff = Duration.ofSeconds(off.isEmpty() && seed % 7 == 3 ? 2 : 0);
    var mode =
        switch ((int) Math.floorMod(seed, 4L)) {
          case 1 -> SyncMode.QUORUM;
          case 3 -> SyncMode.PRIORITY;
          default ->
              off.filter(EtcdRule::needsLostData).isPresent() ? SyncMode.QUORUM : SyncMode.OFF;
        };
    return new EtcdWorld(
        seed, off, dice, EtcdSetup.drawn(dice, off.isPresent(), mode, raceBackoff));
  }

  @Override
  public void run() {
    service.begin();
    if (adopts) {
      Adoption.run(this);
    }
    var faults = new EtcdFaults(this);
    faults.begin();
    losses.begin();
    cascades.begin();
    time.runUntil(time.nowUs() + HOSTILE_US, referee::check);
    injectsFaults = false;
    cascades.end();
    faults.end();
    new EtcdRecovery(this).awaited();
    if (layout.standbyDrill()) {
      new EtcdRecovery(this).awaited();
      new StandbyDrill(this, new DrilledCluster(this)).run();
      new EtcdRecovery(this).awaited();
    } else if (hasFailoverDrill()) {
      new FailoverDrill(this).run();
      new EtcdRecovery(this).awaited();
    }
  }

  private boolean hasFailoverDrill() {
    return setup.patroni() == 0
        && !leaves
        && layout.isFlat()
        && !layout.passive()
        && off.map(EtcdRule::needsDrill).orElse(true);
  }

  @Override
  public void drillCandidates() {
    if (!leaves) { // a member may have been left behind
      new CandidateDrill(this, new DrilledCluster(this)).run();
    }
  }

  @Override
  public void handBack() {
    if (off.isEmpty() && !leaves && setup.patroni() == 0) { // as for a pause
      var drill = new ModeDrill(this, new DrilledCluster(this));
      drill.handBack();
      service
          .model
          .keys()
          .config()
          .value()
          .filter(it -> Mode.of(it) == Mode.HANDED_BACK)
          .ifPresent(it -> {
            removePause(it);
            drill.pass(EtcdSetup.LONG_TTL.toNanos() / 1000);
          });
    }
  }

  /** As Patroni's {@code patronictl edit-config} does, which asks no agent. */
  private void removePause(Map<String, Object> config) {
    var resumed = new HashMap<>(config);
    resumed.remove(Mode.PAUSE_KEY);
    trace.note(hosts().getFirst().id, () -> "*** an operator removes the pause in etcd");
    var _ =
        service.model.write(new EtcdWrite(List.of(), List.of(new EtcdChange.Configure(resumed))));
  }

  @Override
  public Map<String, Object> bootstrapConfig() {
    return failsafe ? Map.of("n", 0, "failsafe_mode", true) : Map.of("n", 0);
  }

  @Override
  protected DynamicSettings settings(Map<String, Object> config) {
    var policy =
        new SyncPolicy(
                setup.timing().mode(), false, 1, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD)
            .with(strictness);
    return conditions.settings(
        ttl(config).orElse(setup.timing().ttl()),
        DetectionSettings.DEFAULT,
        setup.lagMaxBytes(),
        policy,
        config);
  }

  @Override
  public boolean linked(NodeId from, NodeId to) {
    return host(to).reaches(host(from));
  }

  @Override
  protected void written(Host primary) {
    referee.commits.look(host(primary.id));
  }

  @Override
  protected void promoted(Host primary, Wal before) {
    referee.begun(host(primary.id), primary.postgres.wal.orElseThrow());
  }

  @Override
  protected boolean numbersTimelines() {
    return setup.patroni() == 0;
  }

  @Override
  protected boolean leavesMembersBehind() {
    return leaves;
  }

  /** The configuration key that marks a change for the final check. */
  static String nameOf(long change) {
    return "c" + change;
  }

  static Optional<Duration> ttl(Map<String, Object> config) {
    return config.get("ttl") instanceof Long ttl
        ? Optional.of(Duration.ofSeconds(ttl))
        : Optional.empty();
  }
}
