package dev.matriarch.protocol.lifecycle.state.server;

import java.time.Duration;
import java.util.Optional;

/**
 * Recent events that keep this node from being elected or promoted.
 *
 * @param crashes how often in a row the primary has crashed or could not be started or promoted
 * @param refusal why {@code pre_promote} rejected this node; it holds until {@code refusedUntil}
 * @param primaryTimeline the last timeline on which this agent ran the primary as the leader, or 0
 */
public record Eligibility(
    int crashes, Duration ableAfter, String refusal, Duration refusedUntil, int primaryTimeline) {
  public static final Eligibility FULL = new Eligibility(0, Duration.ZERO, "", Duration.ZERO, 0);

  public boolean isBackingOff(Duration now) {
    return now.compareTo(ableAfter) < 0;
  }

  public Optional<String> refusal(Duration now) {
    return Optional.of(refusal).filter(_ -> now.compareTo(refusedUntil) < 0);
  }

  public Eligibility withCrashes(int count) {
    return new Eligibility(count, ableAfter, refusal, refusedUntil, primaryTimeline);
  }

  public Eligibility backOff(Duration until) {
    return new Eligibility(crashes, until, refusal, refusedUntil, primaryTimeline);
  }

  public Eligibility refused(String why, Duration until) {
    return new Eligibility(crashes, ableAfter, why, until, primaryTimeline);
  }

  public Eligibility withPrimaryOn(int timeline) {
    return new Eligibility(crashes, ableAfter, refusal, refusedUntil, timeline);
  }
}
