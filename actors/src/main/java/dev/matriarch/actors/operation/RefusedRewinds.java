package dev.matriarch.actors.operation;

import dev.matriarch.postgres.data.Rewind;
import dev.matriarch.postgres.data.RewindLogin;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.node.SourceRules;
import java.time.Duration;
import java.util.Optional;

/** Ends the retries of a rewind whose login the leader keeps refusing. One operation at a time. */
public final class RefusedRewinds {
  private record Refusal(long term, Duration since) {}

  private final Latest<Optional<Refusal>> first = new Latest<>(Optional.empty());

  /** Returns the result of an attempt, or one that leads to a clone. Blocks. */
  public Rewind.Result after(Rewind.Result result, RewindLogin login, long term, Duration now) {
    var before = first.get().filter(it -> it.term() == term);
    first.set(Optional.empty());
    if (!(result instanceof Rewind.Result.Refused(var why))) {
      return result;
    }
    var refusal = before.orElse(new Refusal(term, now));
    if (SourceRules.clonesInstead(now.minus(refusal.since()), login.admitsClone())) {
      return new Rewind.Result.Cannot(why);
    }
    first.set(Optional.of(refusal));
    return result;
  }
}
