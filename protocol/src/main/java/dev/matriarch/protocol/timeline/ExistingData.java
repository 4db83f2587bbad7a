package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Position;
import java.util.Optional;

/**
 * What a member has before the bootstrap, with the built-in election or with etcd. Nothing says
 * which commits were acknowledged, so no lag is tolerated, and members that cannot become the
 * leader count too.
 */
public sealed interface ExistingData {
  record None() implements ExistingData {}

  /** There may be data, and the end of its WAL is unknown. */
  record Unmeasured() implements ExistingData {}

  record EndsAt(Position position) implements ExistingData {}

  /** The server runs as a primary, so its WAL has no end yet. */
  record Primary() implements ExistingData {}

  static ExistingData of(boolean isPrimary, boolean mayExist, Optional<Position> end) {
    if (isPrimary) {
      return new Primary();
    }
    return end.<ExistingData>map(EndsAt::new).orElse(mayExist ? new Unmeasured() : new None());
  }

  /** Whether a bootstrap from this data could discard WAL of {@code other}. */
  default boolean mayDiscard(ExistingData other) {
    return switch (this) {
      case Primary _ -> false;
      case EndsAt(var own) when other instanceof EndsAt(var theirs) -> theirs.compareTo(own) > 0;
      case None _, Unmeasured _, EndsAt _ -> !(other instanceof None);
    };
  }
}
