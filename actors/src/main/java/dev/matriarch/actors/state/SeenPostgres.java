package dev.matriarch.actors.state;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.Optional;

/** What the local PostgreSQL shows, and since when. Touched by the supervisor only. */
public final class SeenPostgres {
  private static final Duration FIRST_STANDBY = Duration.ofMillis(500);
  private static final Duration STEADY_AFTER = Duration.ofMinutes(1);

  private Optional<Observation> observed = Optional.empty();

  /** What a stop that is under way has seen: nothing is written any more, whatever still runs. */
  private Optional<Seen> written = Optional.empty();

  private Optional<Long> incarnation = Optional.empty();
  private Optional<SyncView.Postgres> waitsFor = Optional.empty();
  private final StreamWatch stream = new StreamWatch();
  private Optional<Duration> silentSince = Optional.empty();
  private Optional<Duration> endingSince = Optional.empty();
  private boolean wasPrimary;
  private Duration primarySince = Duration.ZERO;

  /** The last look; empty: what was done since may have changed all. */
  public Optional<Observation> observed() {
    return observed;
  }

  /** What there is of PostgreSQL, as far as is known. */
  Optional<Seen> seen() {
    return written.or(() -> observed.map(Observation::seen));
  }

  /** The number in the data directory; 0: there are data without one. */
  public Optional<Long> incarnation() {
    return incarnation;
  }

  /** For whom the commits of the local primary wait; empty: not known. */
  public Optional<SyncView.Postgres> waitsFor() {
    return waitsFor;
  }

  public StreamWatch stream() {
    return stream;
  }

  Optional<Duration> silentSince() {
    return silentSince;
  }

  /** Since when PostgreSQL has been shutting down although no operation is to end it. */
  public Optional<Duration> endingSince() {
    return endingSince;
  }

  /** Whether it was a primary when it was seen to run last. */
  boolean wasPrimary() {
    return wasPrimary;
  }

  /** Whether it has been a primary for so long that earlier crashes do not count any more. */
  boolean isSteady(Duration now) {
    return wasPrimary && now.minus(primarySince).compareTo(STEADY_AFTER) > 0;
  }

  /** Whether it is so new a primary that no standby streams from it yet. */
  boolean awaitsFirstStandby(Duration now) {
    return now.minus(primarySince).compareTo(FIRST_STANDBY) < 0
        && observed.map(Observation::seen).orElse(new Seen.NoData(false))
            instanceof Seen.Up(var status, _)
        && status.walSenders().stream().noneMatch(it -> it.state().equals("streaming"));
  }

  /**
   * Where the WAL of the primary ends that was shut down in order: in its last record, of which its
   * control file has the beginning. Whoever has a part of it has all, as it is sent in one.
   */
  public Optional<Position> shutDownAt() {
    return seen()
        .flatMap(it ->
            it instanceof Seen.Down(_, var newest, var how)
                    && how == Instance.Shutdown.PRIMARY_CLEAN
                ? Optional.of(new Position(newest.timeline(), newest.lsn().next()))
                : Optional.empty());
  }

  /**
   * Takes an observation in.
   *
   * @param runs whether its process is known to be there, whatever its files say
   * @param timeline the record's
   * @return whether it is a standby that streams
   */
  boolean saw(Observation look, boolean runs, Work work, int timeline, Duration now) {
    var observation = observed.map(look::notBehind).orElse(look);
    var seen = runs ? running(observation.seen(), work) : observation.seen();
    observed =
        Optional.of(
            new Observation(
                observation.epoch(),
                seen,
                observation.postmaster(),
                observation.ending(),
                observation.incarnation()));
    endingSince =
        observation.ending() && work.busy().isEmpty()
            ? endingSince.or(() -> Optional.of(now))
            : Optional.empty();
    incarnation = seen instanceof Seen.NoData ? Optional.empty() : observation.incarnation();
    silentSince =
        seen instanceof Seen.Silent ? silentSince.or(() -> Optional.of(now)) : Optional.empty();
    if (seen instanceof Seen.Up(var status, _)) {
      var primary = status.role() instanceof InstanceStatus.Primary;
      primarySince = primary && !wasPrimary ? now : primarySince;
      wasPrimary = primary;
    }
    return stream.saw(seen, timeline, now);
  }

  private Seen running(Seen seen, Work work) {
    return switch (seen) {
      case Seen.Down _, Seen.NoData _, Seen.Unusable _ ->
          new Seen.Silent(
              Optional.empty(),
              "the postmaster is running, but the data directory does not show it",
              wasPrimary || work.becoming().isPresent());
      case Seen.Up _, Seen.Starting _, Seen.Promoting _, Seen.Silent _, Seen.Killed _ -> seen;
    };
  }

  /** It has WAL up to there. */
  void received(Position end) {
    observed = observed.map(it -> it.received(end));
  }

  /** The stop that is under way has seen this. */
  void hasWritten(Seen.Down last) {
    written = Optional.of(last);
  }

  /** What was seen of the process that has ended says nothing any more. */
  void unseen() {
    observed = Optional.empty();
  }

  /** An operation has ended: what was seen before says nothing any more. */
  void changed() {
    written = Optional.empty();
    observed = Optional.empty();
    endingSince = Optional.empty();
  }

  /** What is left of it was killed, and is held by the kernel; to look might hang. */
  void held() {
    observed =
        Optional.of(new Observation(0, new Seen.Killed(), Optional.empty(), false, incarnation));
  }

  void numbered(long number) {
    incarnation = Optional.of(number);
  }

  void waitsFor(Optional<SyncView.Postgres> standbys) {
    waitsFor = standbys;
  }

  /** It has ended; returns whether it was a primary, once. */
  boolean ended() {
    var was = wasPrimary;
    wasPrimary = false;
    return was;
  }
}
