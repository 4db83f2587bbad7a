package dev.matriarch.protocol.lifecycle.state.server;

import java.time.Duration;
import java.util.Optional;

/**
 * Recent failures that keep this node from being elected.
 *
 * @param crashes how often in a row the primary has crashed or could not be started or promoted
 * @param refusal why {@code pre_promote} rejected this node; it holds until {@code refusedUntil}
 */
public record Eligibility(int crashes, Duration ableAfter, String refusal, Duration refusedUntil) {
  public static final Eligibility FULL = new Eligibility(0, Duration.ZERO, "", Duration.ZERO);

  public boolean isBackingOff(Duration now) {
    return now.compareTo(ableAfter) < 0;
  }

  public Optional<String> refusal(Duration now) {
    return Optional.of(refusal).filter(_ -> now.compareTo(refusedUntil) < 0);
  }

  public Eligibility withCrashes(int count) {
    return new Eligibility(count, ableAfter, refusal, refusedUntil);
  }

  public Eligibility backOff(Duration until) {
    return new Eligibility(crashes, until, refusal, refusedUntil);
  }

  public Eligibility refused(String why, Duration until) {
    return new Eligibility(crashes, ableAfter, why, until);
  }
}
