package dev.matriarch.protocol.lifecycle.state;

import java.time.Duration;

/**
 * When the leader's requests to the election may be repeated.
 *
 * @param releases how many requests to give up the lease have been sent
 */
public record ElectionRequests(
    int releases, Duration releaseAfter, Duration identifyAfter, Duration forkAfter) {
  static final ElectionRequests NONE =
      new ElectionRequests(0, Duration.ZERO, Duration.ZERO, Duration.ZERO);

  public ElectionRequests released(Duration againAt) {
    return new ElectionRequests(releases + 1, againAt, identifyAfter, forkAfter);
  }

  public ElectionRequests underNewLeader() {
    return new ElectionRequests(releases, Duration.ZERO, identifyAfter, forkAfter);
  }

  public ElectionRequests identified(Duration againAt) {
    return new ElectionRequests(releases, releaseAfter, againAt, forkAfter);
  }

  public ElectionRequests forkRecorded(Duration againAt) {
    return new ElectionRequests(releases, releaseAfter, identifyAfter, againAt);
  }
}
