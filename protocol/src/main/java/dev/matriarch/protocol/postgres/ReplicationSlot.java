package dev.matriarch.protocol.postgres;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.model.Lsn;
import java.util.Optional;

/**
 * A replication slot as PostgreSQL shows it (documentation, "pg_replication_slots").
 *
 * @param restartLsn the oldest WAL that it retains; empty: it retains none
 * @param lost it was invalidated: WAL or catalog rows that it needs have been removed
 * @param sender the process ID of the WAL sender that streams through it. A slot is also active,
 *     without a sender, while a function advances it
 * @param holdsRows it has an {@code xmin} or a {@code catalog_xmin}, which holds back vacuum
 * @param awaited {@code synchronized_standby_slots} names it
 * @param decoding absent: a physical slot
 * @param expiring it has been inactive for half of {@code idle_replication_slot_timeout}. Advancing
 *     it restarts that time, even if it does not move
 */
public record ReplicationSlot(
    String name,
    boolean active,
    boolean temporary,
    Optional<Lsn> restartLsn,
    boolean lost,
    Optional<Integer> sender,
    boolean holdsRows,
    Optional<Long> catalogXmin,
    boolean awaited,
    Optional<Decoding> decoding,
    boolean expiring) {

  /**
   * Since PostgreSQL 19, the slot of subscriptions with {@code retain_dead_tuples}. Only a primary
   * advances or drops it, and creates it when it is needed.
   */
  public static final String CONFLICT_DETECTION = "pg_conflict_detection";

  /**
   * The properties of a logical slot.
   *
   * @param synced PostgreSQL copied it from a primary; the flag remains after a promotion
   * @param confirmed absent while the slot is being created
   * @param twoPhase whether it sends a transaction when that is prepared, which a consumer can turn
   *     on at any time. Absent on PostgreSQL 13
   */
  public record Decoding(
      String database,
      String plugin,
      boolean failover,
      boolean synced,
      Optional<Lsn> confirmed,
      Optional<Boolean> twoPhase) {

    /** Whether an attribute that both are known to have differs. */
    public boolean differsFrom(Decoding other) {
      return !database.equals(other.database)
          || !plugin.equals(other.plugin)
          || failover != other.failover
          || (twoPhase.isPresent()
              && other.twoPhase.isPresent()
              && !twoPhase.equals(other.twoPhase));
    }
  }

  /** A slot that is not expiring. */
  public ReplicationSlot(
      String name,
      boolean active,
      boolean temporary,
      Optional<Lsn> restartLsn,
      boolean lost,
      Optional<Integer> sender,
      boolean holdsRows,
      Optional<Long> catalogXmin,
      boolean awaited,
      Optional<Decoding> decoding) {
    this(
        name,
        active,
        temporary,
        restartLsn,
        lost,
        sender,
        holdsRows,
        catalogXmin,
        awaited,
        decoding,
        false);
  }

  /** An inactive, permanent physical slot. */
  public static ReplicationSlot physical(String name, Optional<Lsn> restartLsn) {
    return new ReplicationSlot(
        name,
        false,
        false,
        restartLsn,
        false,
        Optional.empty(),
        false,
        Optional.empty(),
        false,
        Optional.empty());
  }

  @JsonIgnore
  public boolean isPhysical() {
    return decoding.isEmpty();
  }

  /** Whether it is a logical slot with the {@code failover} option. */
  public boolean hasFailover() {
    return decoding.filter(Decoding::failover).isPresent();
  }

  @JsonIgnore
  public boolean isSynced() {
    return decoding.filter(Decoding::synced).isPresent();
  }

  /** Whether a consumer could use it after a restart or promotion of its server. */
  @JsonIgnore
  public boolean isUsable() {
    return !temporary
        && !lost
        && restartLsn.isPresent()
        && (isPhysical() || confirmed().isPresent());
  }

  /** The WAL that it retains on a server whose WAL ends at {@code end}. */
  public long retainedBytes(Lsn end) {
    return restartLsn.filter(_ -> !lost).map(it -> it.bytesBehind(end)).orElse(0L);
  }

  /** The position up to which the consumer of a logical slot has confirmed changes. */
  public Optional<Lsn> confirmed() {
    return decoding.flatMap(Decoding::confirmed);
  }
}
