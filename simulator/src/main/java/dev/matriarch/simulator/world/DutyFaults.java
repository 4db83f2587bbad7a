package dev.matriarch.simulator.world;

import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.simulator.basis.Dice;
import java.util.Optional;

/**
 * Hosts report that they cannot archive or hold the virtual IP. The last reports outlast the other
 * faults, because they must never prevent a failover or cost a logical slot.
 */
public record DutyFaults(World<?> world, Dice dice) {

  private static final long EVERY_US = 3_000_000;

  /** Before the run. Half of the seeds have these faults, with their own random numbers. */
  public static void begin(World<?> world, long seed) {
    var dice = new Dice(Long.reverseBytes(seed));
    if (dice.hits(0.5)) {
      new DutyFaults(world, dice).strike();
    }
  }

  private void strike() {
    if (world.injectsFaults) {
      var host = dice.of(world.hosts().stream().filter(it -> !it.witness).toList());
      host.duties =
          new PrimaryDuties(
              false, failure("cannot hold the virtual IP"), failure("cannot archive WAL"));
      host.note(() -> "*** reports " + host.duties.failures());
      world.time.after(dice.exponential(EVERY_US), this::strike);
    }
  }

  private Optional<String> failure(String text) {
    return Optional.of(text).filter(_ -> dice.hits(0.3));
  }
}
