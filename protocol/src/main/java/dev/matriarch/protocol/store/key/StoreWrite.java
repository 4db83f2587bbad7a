package dev.matriarch.protocol.store.key;

import java.util.List;

/** Changes that the store makes together, if all conditions are true, or not at all. */
public record StoreWrite(List<Condition> conditions, List<StoreChange> changes) {
  public StoreWrite {
    conditions = List.copyOf(conditions);
    changes = List.copyOf(changes);
  }

  /** Something that has to be true of a key. */
  public sealed interface Condition {
    /**
     * Nobody has written the key since.
     *
     * @param modified as it was read; 0: there is no such key
     */
    record Unmodified(StoreKey key, long modified) implements Condition {}

    /** The leader's key names this one. */
    record LedBy(String name) implements Condition {}

    /** The leader's key goes with this lease. */
    record LedUnder(long lease) implements Condition {}

    /**
     * The leadership is the one that was read.
     *
     * @param created the revision at which it began
     */
    record LedSince(long created) implements Condition {}
  }

  /** What became of it. */
  public sealed interface Outcome {
    /**
     * It is done.
     *
     * @param revision that it made
     * @param epoch of the store's leader that answered
     */
    record Done(long revision, long epoch) implements Outcome {}

    /**
     * A condition was not true, or the lease is over that a key should go with; nothing has
     * changed.
     */
    record Refused() implements Outcome {}

    /** Nobody answered: it may be done, or be done yet. */
    record Unknown(String reason) implements Outcome {}

    /** The store has no space. The write that fills it is reported so, too, although it is done. */
    record Full(String reason) implements Outcome {}
  }
}
