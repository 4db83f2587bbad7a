package dev.matriarch.multijvm.history;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.Map;

/** The result of an operation, with the server's timeline at that time. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "value")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Value.Stored.class, name = "stored"),
  @JsonSubTypes.Type(value = Value.Found.class, name = "found"),
  @JsonSubTypes.Type(value = Value.Held.class, name = "held"),
  @JsonSubTypes.Type(value = Value.Accounts.class, name = "accounts"),
  @JsonSubTypes.Type(value = Value.Lists.class, name = "lists"),
  @JsonSubTypes.Type(value = Value.Seen.class, name = "seen")
})
public sealed interface Value {
  int timeline();

  /**
   * A commit.
   *
   * @param lsn the end of the WAL before it, in bytes
   */
  record Stored(int timeline, long lsn) implements Value {}

  /** A retry has found the row of an earlier attempt, and committed nothing. */
  record Found(int timeline) implements Value {}

  /** What a register holds, or the counter. */
  record Held(long number, int timeline) implements Value {}

  /** The balances of all accounts, in their order. */
  record Accounts(List<Long> balances, int timeline) implements Value {
    public Accounts {
      balances = List.copyOf(balances);
    }
  }

  /** The lists that a transaction has read, by number. */
  record Lists(Map<Integer, List<Long>> read, int timeline) implements Value {
    public Lists {
      read = Map.copyOf(read);
    }
  }

  /**
   * The counter as read on a node.
   *
   * @param life identifies the server's last start or crash recovery, by its time in microseconds
   * @param recovering whether the server is a replica
   */
  record Seen(long count, long life, int timeline, boolean recovering) implements Value {}
}
