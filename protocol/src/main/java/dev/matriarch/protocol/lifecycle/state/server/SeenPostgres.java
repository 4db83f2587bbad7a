package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.Generation;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * What was observed of the local PostgreSQL, and since when.
 *
 * @param observed the last observation; empty if an operation may have invalidated it
 * @param shutDown what a stop in progress has found: the server writes nothing more
 * @param incarnation the ID in the data directory; 0 for data without one. While WAL is kept, it is
 *     the ID of that copy, because an interrupted rewind destroys the one in the directory
 * @param primarySince present if the server was a primary when it last answered
 * @param shuttingDownSince since when it has been shutting down on a request from outside the agent
 * @param generation the generation ID in the data directory, as last observed
 * @param ahead see {@link Observation#ahead}
 * @param kept see {@link Observation#kept}
 */
@RecordBuilder
public record SeenPostgres(
    Optional<Observation> observed,
    Optional<Observation.Seen> shutDown,
    Optional<Long> incarnation,
    Optional<Duration> primarySince,
    Optional<Duration> silentSince,
    Optional<Duration> shuttingDownSince,
    Optional<Interruption> interruption,
    KnownData data,
    long generation,
    Optional<String> ahead,
    Optional<KeptWal> kept)
    implements SeenPostgresBuilder.With {
  public static final SeenPostgres NOTHING =
      new SeenPostgres(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          new KnownData.Uninspected(),
          Generation.NONE,
          Optional.empty(),
          Optional.empty());

  private static final Duration FIRST_STANDBY = Duration.ofMillis(500);
  private static final Duration STEADY_AFTER = Duration.ofMinutes(1);

  public Optional<Observation.Seen> seen() {
    return shutDown.or(() -> observed.map(Observation::seen));
  }

  /** The server's own status, if it answered the last observation. */
  public Optional<InstanceStatus> status() {
    return observed.flatMap(Observation::status);
  }

  public Optional<InstanceStatus.Primary> primary() {
    return status().map(it -> it.role() instanceof InstanceStatus.Primary primary ? primary : null);
  }

  public Optional<InstanceStatus.Standby> standby() {
    return status().map(it -> it.role() instanceof InstanceStatus.Standby standby ? standby : null);
  }

  public Optional<LoadedFiles> loaded() {
    return status().flatMap(InstanceStatus::loaded);
  }

  public Optional<Observation.Postmaster> postmaster() {
    return observed.flatMap(Observation::postmaster);
  }

  /** Empty while a receiver streams, even if only for a moment. */
  public Optional<Duration> notStreamingSince() {
    return interruption.filter(it -> it.receiver().isEmpty()).map(Interruption::since);
  }

  public boolean wasPrimary() {
    return primarySince.isPresent();
  }

  /** Whether it has been a primary for so long that earlier crashes stop counting. */
  public boolean isSteady(Duration now) {
    return primarySince.filter(it -> now.minus(it).compareTo(STEADY_AFTER) > 0).isPresent();
  }

  public boolean awaitsFirstStandby(Duration now) {
    return primarySince.filter(it -> now.minus(it).compareTo(FIRST_STANDBY) < 0).isPresent()
        && status()
            .filter(it ->
                it.walSenders().stream().noneMatch(sender -> sender.state().equals("streaming")))
            .isPresent();
  }

  /** See {@link KnownData.ShutDown}. */
  public Optional<Position> shutDownAt() {
    return data instanceof KnownData.ShutDown(_, var end) ? Optional.of(end) : Optional.empty();
  }

  /**
   * Takes in an observation.
   *
   * @param idle whether no operation is in progress
   * @param streaming whether a standby streams the leader's timeline
   */
  public SeenPostgres with(Observation observation, boolean idle, boolean streaming, Duration now) {
    var role = observation.status().map(InstanceStatus::role);
    var silent = observation.seen() instanceof Observation.Seen.Unresponsive;
    var standby = role.filter(InstanceStatus.Standby.class::isInstance).isPresent();
    var receiver = Optional.of(role.map(SeenPostgres::receiver).orElse(0)).filter(_ -> streaming);
    return new SeenPostgres(
        Optional.of(observation),
        shutDown,
        observation.seen() instanceof Observation.Seen.NoData
            ? Optional.empty()
            : observation
                .incarnation()
                .map(own -> observation.kept().map(KeptWal::incarnation).orElse(own)),
        role.isEmpty() ? primarySince : since(primarySince, !standby, now),
        since(silentSince, silent, now),
        since(shuttingDownSince, observation.shuttingDown() && idle, now),
        silent
            ? interruption
            : Interruption.after(interruption, receiver, now).filter(_ -> standby),
        data.after(shutDown.orElse(observation.seen())),
        observation.generation(),
        observation.ahead(),
        observation.kept());
  }

  /** 0 without one, as on a delayed replica that counts as streaming. */
  private static int receiver(InstanceStatus.Role role) {
    return role instanceof InstanceStatus.Standby standby
        ? standby.walReceiver().map(InstanceStatus.WalReceiver::pid).orElse(0)
        : 0;
  }

  private static Optional<Duration> since(Optional<Duration> before, boolean holds, Duration now) {
    return holds ? before.or(() -> Optional.of(now)) : Optional.empty();
  }

  /** Replaces the observation without changing the times. */
  public SeenPostgres with(Optional<Observation> observation) {
    return with()
        .observed(observation)
        .data(observation.map(it -> data.after(shutDown.orElse(it.seen()))).orElse(data))
        .build();
  }

  public SeenPostgres shutDown(Observation.Seen.Down last) {
    return with().shutDown(Optional.of(last)).data(data.after(last)).build();
  }

  public SeenPostgres with(KnownData known) {
    return withData(known);
  }

  /** An operation has ended, so earlier observations are out of date. */
  public SeenPostgres changed() {
    return with()
        .observed(Optional.empty())
        .shutDown(Optional.empty())
        .shuttingDownSince(Optional.empty())
        .build();
  }

  public SeenPostgres numbered(long id) {
    return withIncarnation(Optional.of(id));
  }

  public SeenPostgres exited() {
    return withPrimarySince(Optional.empty());
  }
}
