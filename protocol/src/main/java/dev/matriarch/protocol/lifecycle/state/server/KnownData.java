package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import java.util.Optional;

/**
 * What is known of the data directory and the end of its WAL. It outlasts the observation that it
 * comes from, until it is {@link #invalidated}.
 */
public sealed interface KnownData {
  /** It is not known whether there is any data. */
  record Uninspected() implements KnownData {}

  record Empty() implements KnownData {}

  /** Files that do not count: an unfinished clone, replaced data, or foreign WAL. */
  record Disowned() implements KnownData {}

  /** There may be data, with any amount of WAL. */
  record Unknown(Optional<String> systemIdentifier) implements KnownData {}

  /**
   * A running server has shown this position, which may be inside a record.
   *
   * @param coversDisk false if a standby may have had more WAL on disk, which it had not replayed
   */
  record Sampled(Optional<String> systemIdentifier, Position position, boolean coversDisk)
      implements KnownData {}

  /**
   * The end of the last complete record of a fenced standby.
   *
   * @param covers a voter's position up to which all WAL was fetched. It is later than {@code end}
   *     if it is inside a record
   */
  record Measured(Optional<String> systemIdentifier, Position end, Optional<Position> covers)
      implements KnownData {}

  /**
   * A cleanly stopped primary.
   *
   * @param end inside the shutdown checkpoint, for which no commit waits. That record is sent in
   *     one piece, so a standby that has reached this position has all WAL
   */
  record ShutDown(Optional<String> systemIdentifier, Position end) implements KnownData {}

  default Optional<String> systemIdentifier() {
    return Optional.empty();
  }

  /** Empty until the directory has been inspected. */
  default Optional<Boolean> exists() {
    return switch (this) {
      case Uninspected _ -> Optional.empty();
      case Empty _, Disowned _ -> Optional.of(false);
      case Unknown _, Sampled _, Measured _, ShutDown _ -> Optional.of(true);
    };
  }

  default Optional<Position> measured() {
    return this instanceof Measured(_, var end, _) ? Optional.of(end) : Optional.empty();
  }

  /** The data may have changed in any way, and its WAL may be shorter. */
  default KnownData invalidated() {
    return exists().orElse(false) ? new Unknown(systemIdentifier()) : new Uninspected();
  }

  /** The WAL may grow again. */
  default KnownData unfenced() {
    return this instanceof Measured(var id, var end, _) ? new Sampled(id, end, true) : this;
  }

  default KnownData after(Observation.Seen seen) {
    return switch (seen) {
      case Observation.Seen.NoData none -> none.remains() ? new Disowned() : new Empty();
      case Observation.Seen.Unusable _ -> new Unknown(Optional.empty());
      case Observation.Seen.Killed _ -> new Unknown(systemIdentifier());
      case Observation.Seen.Down(var id, var newest, var how) ->
          how == Instance.Shutdown.PRIMARY_CLEAN
              ? new ShutDown(Optional.of(id), new Position(newest.timeline(), newest.lsn().next()))
              : new Unknown(Optional.of(id));
      case Observation.Seen.Starting starting -> withoutAnswer(starting.systemIdentifier());
      case Observation.Seen.Unresponsive silent -> withoutAnswer(silent.systemIdentifier());
      case Observation.Seen.Promoting _ -> unfenced().withoutAnswer(Optional.empty());
      case Observation.Seen.Up(var status, _) -> {
        var id = Optional.of(status.systemIdentifier());
        yield switch (status.role()) {
          case InstanceStatus.Primary(var timeline, _, var flushed) ->
              new Sampled(id, new Position(timeline, flushed), true);
          case InstanceStatus.Standby standby ->
              this instanceof Measured(_, var end, var covers)
                  ? new Measured(id, end, covers)
                  : new Sampled(id, standby.position(), standby.received().isPresent());
        };
      }
    };
  }

  private KnownData withoutAnswer(Optional<String> read) {
    var id = read.or(this::systemIdentifier);
    return switch (this) {
      case Sampled _ -> this;
      case Measured(_, var end, var covers) -> new Measured(id, end, covers);
      case Uninspected _, Empty _, Disowned _, Unknown _, ShutDown _ -> new Unknown(id);
    };
  }
}
