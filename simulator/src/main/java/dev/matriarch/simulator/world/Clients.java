package dev.matriarch.simulator.world;

import dev.matriarch.simulator.basis.Dice;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A PgBouncer on each host and a virtual IP. They change planned stops, so only some runs have
 * them, and they have their own random numbers.
 */
public final class Clients {
  private static final long FAULT_EVERY_US = 2_000_000;

  final Map<Host, PgBouncer> poolers = new LinkedHashMap<>();
  final Map<Host, AddressKeeper> keepers = new LinkedHashMap<>();
  Dice dice = new Dice(0);

  private final World<?> world;
  private final Map<Host, Supplier<Optional<Supervisor>>> supervisors = new HashMap<>();

  Clients(World<?> world) {
    this.world = world;
  }

  /** Whether the run of this seed has them, if no rule is switched off. None with slots does. */
  public static boolean areIn(long seed) {
    return !new Dice(Long.reverse(seed)).hits(0.8);
  }

  /** Before the run. Members with Patroni have neither. */
  public void begin(long seed) {
    if (!world.numbersTimelines()) {
      return;
    }
    dice = new Dice(~Long.reverse(seed));
    for (var host : world.hosts()) {
      if (!host.witness) {
        poolers.put(host, new PgBouncer(host));
        keepers.put(host, new AddressKeeper(host));
      }
    }
    world.time.after(dice.exponential(FAULT_EVERY_US), this::strike);
  }

  /** After the run, if it has ended with a healthy cluster. */
  public void end() {
    if (!poolers.isEmpty() && !world.injectsFaults && !world.leavesMembersBehind()) {
      new ClientDrill(world, this).run();
    }
  }

  /** False only in a run that has a virtual IP, and if this host does not have it. */
  public boolean canReach(Host primary) {
    return keeper(primary).filter(it -> !it.has()).isEmpty();
  }

  Optional<AddressKeeper> keeper(Host host) {
    return Optional.ofNullable(keepers.get(host));
  }

  /** A supervisor has started; returns what controls its PgBouncer. */
  Optional<PoolerLoop> attach(Host host, Supervisor supervisor) {
    var lives = host.agent().stillLives();
    supervisors.put(
        host, () -> Optional.of(supervisor).filter(it -> lives.getAsBoolean() && !it.hasStopped()));
    return Optional.ofNullable(poolers.get(host)).map(it -> new PoolerLoop(host, supervisor, it));
  }

  Optional<Supervisor> supervisor(Host host) {
    return supervisors.getOrDefault(host, Optional::empty).get();
  }

  void crashed(Host host) {
    Optional.ofNullable(poolers.get(host)).ifPresent(PgBouncer::restart);
    keeper(host).ifPresent(AddressKeeper::reset);
  }

  private void strike() {
    if (!world.injectsFaults) {
      return;
    }
    var pooler = dice.of(List.copyOf(poolers.values()));
    var forUs = dice.between(100_000, 6_000_000);
    switch ((int) dice.between(0, 3)) {
      case 0 -> pooler.restart();
      case 1 -> pooler.pauseByOperator(forUs);
      default -> pooler.runTransaction(forUs);
    }
    world.time.after(dice.exponential(FAULT_EVERY_US), this::strike);
  }
}
