package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * How much of a counter a primary has used since its oldest rows were frozen. Standbys have the
 * same counters, so this is never a reason for a failover.
 *
 * @param database the one with the oldest rows
 * @param vacuumAt the use at which autovacuum is forced to freeze rows
 * @param limit the use at which PostgreSQL refuses commands
 */
public record Wraparound(Counter counter, String database, long used, long vacuumAt, long limit) {
  /** A transaction's multixacts cannot be queried, so its duration stands in for them. */
  private static final Duration LONG_TRANSACTION = Duration.ofHours(1);

  /** Truncating a table takes a transaction ID, and PostgreSQL 13 would try that. */
  private static final String VACUUM = "in each database, as a superuser: VACUUM (TRUNCATE false)";

  /** What PostgreSQL can run out of. */
  public enum Counter {
    TRANSACTION_IDS("transaction IDs", "all writes"),
    MULTIXACT_IDS("multixact IDs", "shared row locks and foreign key checks"),
    MULTIXACT_MEMBERS("multixact members", "shared row locks and foreign key checks");

    private final String text;
    private final String refused;

    Counter(String text, String refused) {
      this.text = text;
      this.refused = refused;
    }
  }

  /** Causes come first: each kind also holds back the later ones. */
  public enum Kind {
    PREPARED(
        "prepared transaction %s",
        "In that database, run COMMIT PREPARED %1$s or ROLLBACK PREPARED %1$s"),
    WRITING("the open transaction of process %s", "End it with SELECT pg_terminate_backend(%s)"),
    LOGICAL_SLOT(
        "replication slot %s",
        "Let its consumer catch up. Only if that is gone for good, run SELECT"
            + " pg_drop_replication_slot(%s)"),
    READING("the open transaction of process %s", "End it with SELECT pg_terminate_backend(%s)"),
    PHYSICAL_SLOT(
        "standby feedback in replication slot %s",
        "End the oldest transaction, or drop the oldest slot, on that standby. Only if it is gone"
            + " for good, run SELECT pg_drop_replication_slot(%s)"),
    FEEDBACK(
        "feedback from standby %s",
        "End the oldest transaction, or drop the oldest slot, on standby %s");

    private final String text;
    private final String cure;

    Kind(String text, String cure) {
      this.text = text;
      this.cure = cure;
    }
  }

  /**
   * Something that keeps vacuum from freezing newer rows.
   *
   * @param name an SQL literal
   * @param age in transaction IDs
   * @param open the duration of a transaction on this server; otherwise zero
   */
  public record Holder(
      Kind kind, String name, Optional<String> database, long age, Duration open) {}

  /** Empty until a quarter of the reserve that autovacuum should have left is used. */
  public Optional<Condition> condition(List<Holder> holders) {
    if (used < vacuumAt + (limit - vacuumAt) / 4) {
      return Optional.empty();
    }
    var holder =
        holders.stream()
            .filter(this::isHeldBy)
            .min(Comparator.comparing(Holder::kind).thenComparingLong(it -> -it.age()));
    var cause =
        holder
            .map(it ->
                "Vacuum is held back by "
                    + it.kind().text.formatted(it.name())
                    + it.database().map(" in database "::concat).orElse(""))
            .orElse("Vacuum has not frozen the oldest rows of database " + database);
    var condition =
        used >= limit
            ? ConditionCode.WRAPAROUND_REACHED.of(
                "PostgreSQL refuses %s, because it has run out of %s. %s"
                    .formatted(counter.refused, counter.text, cause))
            : ConditionCode.WRAPAROUND_NEAR.of(
                "PostgreSQL has used %d%% of its %s, and refuses %s at 100%%. %s"
                    .formatted(used * 100 / limit, counter.text, counter.refused, cause));
    return Optional.of(
        condition.advise(
            "A failover does not help. "
                + holder
                    .map(it -> it.kind().cure.formatted(it.name()) + ". Then run " + VACUUM)
                    .orElse("Check PostgreSQL's log for errors of autovacuum, and run " + VACUUM)));
  }

  private boolean isHeldBy(Holder holder) {
    return counter == Counter.TRANSACTION_IDS
        ? holder.age() >= vacuumAt
        : holder.open().compareTo(LONG_TRANSACTION) >= 0;
  }
}
