package dev.matriarch.protocol.etcd.key;

import java.util.List;

/** An etcd transaction: all changes are applied if all conditions hold, and none otherwise. */
public record EtcdWrite(List<Condition> conditions, List<EtcdChange> changes) {
  public EtcdWrite {
    conditions = List.copyOf(conditions);
    changes = List.copyOf(changes);
  }

  /** A comparison that guards the transaction. */
  public sealed interface Condition {
    /**
     * The key has not been written since it was read.
     *
     * @param modified its revision then, or 0 if it did not exist
     */
    record Unmodified(EtcdKey key, long modified) implements Condition {}

    /** The leader key has this value. */
    record LedBy(String name) implements Condition {}

    /** The leader key is attached to this lease. */
    record LedUnder(long lease) implements Condition {}

    /** The leader key was created at this revision, and has not been deleted since. */
    record LedSince(long created) implements Condition {}
  }

  /** The result of a transaction. */
  public sealed interface Outcome {
    /**
     * The changes were applied.
     *
     * @param revision the revision that contains them
     * @param raftTerm etcd's Raft term in the response
     */
    record Done(long revision, long raftTerm) implements Outcome {}

    /** Nothing was changed, because a condition failed or a key's lease has expired. */
    record Refused() implements Outcome {}

    /** There was no usable response. The changes may have been applied, or may still be. */
    record Unknown(String reason) implements Outcome {}

    /**
     * The database is full. The write that fills it gets this result too, although it was applied.
     */
    record Full(String reason) implements Outcome {}
  }
}
