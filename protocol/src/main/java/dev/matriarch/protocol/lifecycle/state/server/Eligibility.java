package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.Position;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * Recent events that keep this node from being elected or promoted.
 *
 * @param crashes how often in a row the primary has crashed or could not be started or promoted
 * @param refusal why this node must not become the primary; it holds until {@code refusedUntil}
 * @param tenure how far the WAL has reached during the last leadership of this agent
 */
@RecordBuilder
public record Eligibility(
    int crashes, Duration ableAfter, String refusal, Duration refusedUntil, Optional<Tenure> tenure)
    implements EligibilityBuilder.With {
  public static final Eligibility FULL =
      new Eligibility(0, Duration.ZERO, "", Duration.ZERO, Optional.empty());

  /** The highest position of a leader that was elected for {@code timeline}. */
  public record Tenure(int timeline, Position reached) {}

  public boolean isBackingOff(Duration now) {
    return now.compareTo(ableAfter) < 0;
  }

  public Optional<String> refusal(Duration now) {
    return Optional.of(refusal).filter(_ -> now.compareTo(refusedUntil) < 0);
  }

  public Eligibility backOff(Duration until) {
    return withAbleAfter(until);
  }

  public Eligibility refused(String why, Duration until) {
    return with().refusal(why).refusedUntil(until).build();
  }

  public Optional<Position> reachedFor(int timeline) {
    return tenure.filter(it -> it.timeline() == timeline).map(Tenure::reached);
  }

  public Eligibility reached(int timeline, Position position) {
    return reachedFor(timeline).filter(it -> it.compareTo(position) >= 0).isPresent()
        ? this
        : withTenure(Optional.of(new Tenure(timeline, position)));
  }

  public Eligibility withoutTenure() {
    return withTenure(Optional.empty());
  }
}
