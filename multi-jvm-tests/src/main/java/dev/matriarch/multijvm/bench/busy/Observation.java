package dev.matriarch.multijvm.bench.busy;

import java.time.Duration;

/**
 * What clients saw in one run of a disturbance.
 *
 * @param failover whether another member is the primary afterwards
 * @param directKept whether the session on the primary survived
 * @param proxiedKept whether the session through HAProxy survived
 * @param lostRows acknowledged rows that the primary does not have afterwards
 * @param longestCommit of the session on the primary
 */
record Observation(
    Product product,
    Disturbance disturbance,
    boolean failover,
    boolean directKept,
    boolean proxiedKept,
    int lostRows,
    Duration longestCommit) {
  boolean meetsGoal() {
    return !failover && directKept && proxiedKept && lostRows == 0;
  }
}
