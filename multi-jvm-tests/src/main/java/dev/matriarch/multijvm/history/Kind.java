package dev.matriarch.multijvm.history;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;

/** The kinds of client operation. Each names the {@link Value} that it returns. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Kind.Insert.class, name = "insert"),
  @JsonSubTypes.Type(value = Kind.Increment.class, name = "increment"),
  @JsonSubTypes.Type(value = Kind.RegisterWrite.class, name = "write"),
  @JsonSubTypes.Type(value = Kind.RegisterRead.class, name = "read"),
  @JsonSubTypes.Type(value = Kind.RegisterCas.class, name = "cas"),
  @JsonSubTypes.Type(value = Kind.Transfer.class, name = "transfer"),
  @JsonSubTypes.Type(value = Kind.ListAppend.class, name = "append"),
  @JsonSubTypes.Type(value = Kind.Balances.class, name = "balances"),
  @JsonSubTypes.Type(value = Kind.ReplicaRead.class, name = "look")
})
public sealed interface Kind {
  /**
   * A row: {@link Value.Stored} or {@link Value.Found}. Only retries and the two phases of a commit
   * share a key.
   */
  record Insert(long key) implements Kind {}

  /** Adds one to the counter: {@link Value.Held}, the count after it. */
  record Increment() implements Kind {}

  /** Writes a value that no other attempt writes: {@link Value.Stored}. */
  record RegisterWrite(int register, long value) implements Kind {}

  /**
   * Reads a register on a primary: {@link Value.Held}.
   *
   * @param confirmed whether it also commits a no-op update, which gives it the guarantees of a
   *     write. An unconfirmed read may be stale on a partitioned primary.
   */
  record RegisterRead(int register, boolean confirmed) implements Kind {}

  /**
   * Compare-and-set with a unique {@code value}: {@link Value.Held}, the resulting value. It
   * commits an update even if the comparison fails.
   */
  record RegisterCas(int register, long expected, long value) implements Kind {}

  /** Moves money between two accounts, serializably: {@link Value.Stored}. */
  record Transfer(int from, int to, long amount) implements Kind {}

  /**
   * Reads lists, and then appends an element that no other attempt has to lists, serializably:
   * {@link Value.Lists}.
   */
  record ListAppend(List<Integer> reads, List<Integer> appends, long element) implements Kind {
    public ListAppend {
      reads = List.copyOf(reads);
      appends = List.copyOf(appends);
    }
  }

  /** All accounts in one snapshot, on any node: {@link Value.Accounts}. */
  record Balances() implements Kind {}

  /** The counter, on any node: {@link Value.Seen}. */
  record ReplicaRead() implements Kind {}
}
