package dev.matriarch.multijvm.check.evidence;

import java.util.OptionalLong;

/**
 * An operation on one register, as input to the linearizability check.
 *
 * @param completed {@link #NEVER} if its outcome is unknown
 */
public record Access(Effect effect, long invoked, long completed) {
  public static final long NEVER = Long.MAX_VALUE;

  /** The operation's precondition and effect on the register. */
  public sealed interface Effect {
    record Write(long value) implements Effect {}

    record Read(long value) implements Effect {}

    /** A compare-and-set that found what it expected; one that did not is a read. */
    record Swap(long expected, long value) implements Effect {}
  }

  public boolean isKnown() {
    return completed != NEVER;
  }

  /** The value that the register must hold before the operation; empty for any. */
  OptionalLong needs() {
    return switch (effect) {
      case Effect.Write _ -> OptionalLong.empty();
      case Effect.Read(var value) -> OptionalLong.of(value);
      case Effect.Swap(var expected, _) -> OptionalLong.of(expected);
    };
  }

  /** The value that the register holds after the operation. */
  long leaves() {
    return switch (effect) {
      case Effect.Write(var value) -> value;
      case Effect.Read(var value) -> value;
      case Effect.Swap(_, var value) -> value;
    };
  }
}
