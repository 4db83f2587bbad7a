package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.store.StoreTiming;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Dice;
import java.time.Duration;

/**
 * What kind of world a seed draws.
 *
 * @param patroni how many members are Patroni's
 * @param lost probability that a request, or its answer, is lost
 * @param late probability that a request comes seconds later
 * @param lateLines probability that an agent hangs before it writes to its guardian
 * @param forgets whether the store takes renewed leases away, as etcd did
 */
public record StoreSetup(
    int size,
    int patroni,
    StoreTiming timing,
    double lost,
    double late,
    double lateLines,
    long faultEveryUs,
    long lagMaxBytes,
    boolean forgets) {
  public static final Duration LONG_TTL = Duration.ofSeconds(12);

  /**
   * Draws one.
   *
   * @param harsh without Patroni, and with the worst clocks and delays: for a disabled rule
   * @param mode where no member is Patroni's
   */
  public static StoreSetup drawn(Dice dice, boolean harsh, SyncMode mode, Duration raceBackoff) {
    var patroni = !harsh && dice.hits(0.2) ? (int) dice.between(1, 2) : 0;
    return new StoreSetup(
        3,
        patroni,
        new StoreTiming(
            Duration.ofSeconds((long) dice.of(3, 5)),
            Duration.ofSeconds(1),
            harsh ? 0.2 : dice.of(0.01, 0.2),
            patroni == 0 ? mode : SyncMode.OFF,
            raceBackoff),
        dice.of(0, 0.02, 0.1),
        harsh ? 0.1 : dice.of(0, 0.02, 0.1),
        dice.of(0, 0.02, 0.1),
        (long) dice.of(1_000_000, 2_500_000),
        (long) dice.of(500, 1_000_000),
        patroni == 0 && dice.hits(0.7));
  }

  public Conditions conditions() {
    return new Conditions(0.5, timing.drift(), 200_000, lateLines / 2, 0, false);
  }
}
