package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.etcd.EtcdTiming;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Dice;
import java.time.Duration;

/**
 * The parameters of a run with etcd, drawn from its seed.
 *
 * @param patroni how many members run Patroni
 * @param lost the probability that a request or its response is lost
 * @param late the probability that a request is delayed by seconds
 * @param lateGuardianOrders the probability that an agent hangs before it writes to its guardian
 * @param forgets whether etcd may revoke a lease that was just renewed, as some versions did
 */
public record EtcdSetup(
    int size,
    int patroni,
    EtcdTiming timing,
    double lost,
    double late,
    double lateGuardianOrders,
    long faultEveryUs,
    long lagMaxBytes,
    boolean forgets) {
  public static final Duration LONG_TTL = Duration.ofSeconds(12);

  /**
   * Draws random parameters.
   *
   * @param harsh for mutation tests: no Patroni members, and the worst clocks and delays
   * @param mode applies only if no member runs Patroni
   */
  public static EtcdSetup drawn(Dice dice, boolean harsh, SyncMode mode, Duration raceBackoff) {
    var patroni = !harsh && dice.hits(0.2) ? (int) dice.between(1, 2) : 0;
    return new EtcdSetup(
        3,
        patroni,
        new EtcdTiming(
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
    return new Conditions(0.5, timing.drift(), 200_000, lateGuardianOrders / 2, 0, false);
  }
}
