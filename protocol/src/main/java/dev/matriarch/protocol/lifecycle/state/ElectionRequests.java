package dev.matriarch.protocol.lifecycle.state;

import java.time.Duration;

/**
 * When the leader's requests to the election may be repeated.
 *
 * @param releasingUntil the lease is being released, and no operation begins before this time
 */
public record ElectionRequests(
    Duration releasingUntil, Duration identifyAfter, Duration forkAfter) {
  static final ElectionRequests NONE =
      new ElectionRequests(Duration.ZERO, Duration.ZERO, Duration.ZERO);

  public ElectionRequests releasing(Duration until) {
    return new ElectionRequests(until, identifyAfter, forkAfter);
  }

  public ElectionRequests identified(Duration againAt) {
    return new ElectionRequests(releasingUntil, againAt, forkAfter);
  }

  public ElectionRequests forkRecorded(Duration againAt) {
    return new ElectionRequests(releasingUntil, identifyAfter, againAt);
  }
}
