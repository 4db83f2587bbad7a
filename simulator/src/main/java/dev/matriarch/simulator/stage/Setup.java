package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.election.SaveQueue;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.simulator.basis.Dice;
import java.time.Duration;
import java.util.Optional;

/**
 * The parameters of a run, drawn from its seed. They are exaggerated to make rare races common:
 * clock rates differ by up to 20%, and a lease lasts a second.
 *
 * @param ttlMs the usual length of the lease; {@code longTtlMs} is the alternative
 * @param stopMaxUs the longest shutdown of PostgreSQL
 * @param lost the probability that a message is lost
 * @param late the probability that it is delayed by seconds
 * @param doubled the probability that it is duplicated
 * @param faultEveryUs the mean time between faults; 0 for none
 * @param synchronous whether leaders maintain a synchronous set
 * @param modeChanges whether they also turn synchronous mode off
 * @param stubborn the probability that nothing stops a deposed primary
 * @param ownLinks whether PostgreSQL keeps streaming across a partition between the agents
 * @param lateGuardianOrders the probability that the agent hangs before it writes to its guardian
 */
public record Setup(
    int size,
    ElectionTiming timing,
    long ttlMs,
    long longTtlMs,
    long stopMaxUs,
    double lost,
    double late,
    double doubled,
    long faultEveryUs,
    double lateGuardianOrders,
    long lagMaxBytes,
    boolean synchronous,
    boolean modeChanges,
    double stubborn,
    boolean ownLinks) {

  /**
   * A cluster with the default settings in which nothing fails: it is only disturbed, for less time
   * than its timeouts.
   */
  public static Setup onlyDisturbed(Dice dice) {
    var size = dice.hits(0.65) ? 3 : 5;
    return new Setup(
        size,
        ElectionTiming.DEFAULT,
        15_000,
        15_000,
        200_000,
        0,
        0,
        0,
        0,
        0,
        1_000_000,
        true,
        false,
        0,
        false);
  }

  /**
   * When a write of the voter state counts as stalled. With a short lease, this is shorter than the
   * longest disk fault.
   */
  public Duration saveStallsAfter() {
    return ttlMs <= 1000 ? Duration.ofSeconds(3) : SaveQueue.STALLS_AFTER;
  }

  public boolean isOnlyDisturbed() {
    return faultEveryUs == 0;
  }

  public static Setup drawn(Dice dice, boolean synchronous) {
    var drift = dice.of(0.1, 0.2);
    var timing =
        new ElectionTiming(
            Duration.ofMillis(100),
            Duration.ofMillis(300),
            Duration.ofMillis((long) dice.of(0, 0, 600, 10_000)),
            Duration.ofMillis(60),
            Duration.ofMillis(500),
            Optional.of(Duration.ofMillis((long) dice.of(600, 1200))).filter(_ -> dice.hits(0.5)),
            drift);
    var modeChanges = dice.hits(0.3);
    return new Setup(
        dice.hits(0.65) ? 3 : 5,
        timing,
        1000,
        2500,
        200_000,
        dice.of(0, 0.02, 0.1),
        dice.of(0, 0.01, 0.05),
        dice.of(0, 0.05),
        (long) dice.of(250_000, 600_000, 1_500_000),
        dice.of(0, 0.02, 0.1),
        (long) dice.of(500, 1_000_000),
        synchronous,
        modeChanges,
        synchronous && !modeChanges ? dice.of(0, 0.3, 1) : 0,
        synchronous && dice.hits(0.5));
  }
}
