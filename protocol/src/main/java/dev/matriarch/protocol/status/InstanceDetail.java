package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.ReplicationRow;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.status.server.Service;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/**
 * Details of the local PostgreSQL that are not sent to other members.
 *
 * @param postmasterStart PostgreSQL's text form, {@code 2026-01-02 03:04:05.678901+00:00}
 * @param postmasterStartEpochSeconds the same, for metrics
 * @param replayTimestamp commit time of the last replayed transaction, text form as above
 * @param replayTimestampEpochSeconds the same, for metrics
 * @param fencedAt the end of its WAL while it is fenced; otherwise empty
 * @param restarting whether it is being stopped, or is down, for a restart
 * @param draining whether it is the primary that is about to stop, or is stopping, on request
 * @param periodsAlone how often it has begun to commit without a standby in synchronous mode
 */
@RecordBuilder
public record InstanceDetail(
    Optional<String> postmasterStart,
    Optional<Double> postmasterStartEpochSeconds,
    Optional<String> replayTimestamp,
    Optional<Double> replayTimestampEpochSeconds,
    boolean replayPaused,
    List<ReplicationRow> replication,
    List<ReplicationSlot> slots,
    Optional<Position> fencedAt,
    boolean restarting,
    Service service,
    PrimaryContact.History primary,
    boolean draining,
    long periodsAlone)
    implements InstanceDetailBuilder.With {

  public static final InstanceDetail NONE =
      new InstanceDetail(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          false,
          List.of(),
          List.of());

  public static final InstanceDetail RESTARTING =
      new InstanceDetail(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          false,
          List.of(),
          List.of(),
          Optional.empty(),
          true,
          Service.AS_OBSERVED,
          PrimaryContact.History.NONE,
          false,
          0);

  /** The details of a server that is neither fenced nor restarting. */
  public InstanceDetail(
      Optional<String> postmasterStart,
      Optional<Double> postmasterStartEpochSeconds,
      Optional<String> replayTimestamp,
      Optional<Double> replayTimestampEpochSeconds,
      boolean replayPaused,
      List<ReplicationRow> replication,
      List<ReplicationSlot> slots) {
    this(
        postmasterStart,
        postmasterStartEpochSeconds,
        replayTimestamp,
        replayTimestampEpochSeconds,
        replayPaused,
        replication,
        slots,
        Optional.empty(),
        false,
        Service.AS_OBSERVED,
        PrimaryContact.History.NONE,
        false,
        0);
  }

  /** The details of a server that accepts no connections. */
  public static InstanceDetail withoutSession(Optional<Position> fencedAt) {
    return new InstanceDetail(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        List.of(),
        List.of(),
        fencedAt,
        false,
        Service.AS_OBSERVED,
        PrimaryContact.History.NONE,
        false,
        0);
  }

  public InstanceDetail {
    replication = List.copyOf(replication);
    slots = List.copyOf(slots);
  }

  public InstanceDetail with(Service next) {
    return with(next, primary, draining, periodsAlone);
  }

  public InstanceDetail with(
      Service next, PrimaryContact.History contact, boolean drains, long periods) {
    return with().service(next).primary(contact).draining(drains).periodsAlone(periods).build();
  }
}
