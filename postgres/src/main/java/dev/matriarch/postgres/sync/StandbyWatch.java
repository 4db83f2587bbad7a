package dev.matriarch.postgres.sync;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.SyncView.Standby;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tracks the standbys of the local primary, and since when each has been unresponsive. A standby is
 * unresponsive if it does not reply to WAL that was sent. Only the agent's clock measures this; a
 * standby's {@code reply_time} is compared only with its previous value. Not thread-safe.
 */
public final class StandbyWatch {
  /** A disconnected standby is forgotten after this time. */
  private static final Duration REMEMBERED = Duration.ofMinutes(1);

  private record Answer(Optional<String> at, Optional<Lsn> flushed) {}

  /**
   * The last observation of one standby.
   *
   * @param silentSince since when a reply has been outstanding, or the standby disconnected
   */
  private record Seen(Standby row, Answer answer, Optional<Duration> silentSince, boolean gone) {}

  private final Duration replyTimeout;
  private Map<String, Seen> seen = new TreeMap<>();

  /**
   * Creates a tracker without any standbys.
   *
   * @param replyTimeout how long a reply may be outstanding before the standby is suspected
   */
  public StandbyWatch(Duration replyTimeout) {
    this.replyTimeout = replyTimeout;
  }

  /**
   * Reads {@code pg_stat_replication}. The results have no tags, which PostgreSQL does not know.
   *
   * @param now monotonic
   */
  public List<Standby> observe(Connection primary, Duration now) throws SQLException {
    return observe(SyncSender.all(primary), now);
  }

  List<Standby> observe(List<SyncSender> senders, Duration now) {
    var next = new TreeMap<String, Seen>();
    for (var sender : senders) {
      var incarnation = IncarnationName.parse(sender.name());
      // Of two connections with the same name, prefer the one that holds a slot.
      if (incarnation.isPresent() && (sender.throughSlot() || !next.containsKey(sender.name()))) {
        next.put(sender.name(), present(sender, incarnation.get(), now));
      }
    }
    for (var old : seen.entrySet()) {
      var since = old.getValue().gone() ? old.getValue().silentSince() : Optional.of(now);
      if (since.filter(it -> now.minus(it).compareTo(REMEMBERED) < 0).isPresent()) {
        next.putIfAbsent(old.getKey(), gone(old.getValue(), since));
      }
    }
    seen = next;
    return next.values().stream().map(Seen::row).toList();
  }

  private Seen present(SyncSender sender, Incarnation incarnation, Duration now) {
    var answer = new Answer(sender.replied(), sender.flushed());
    var old = Optional.ofNullable(seen.get(sender.name())).filter(it -> !it.gone());
    var isOutstanding = sender.sent().isPresent() && !sender.sent().equals(sender.flushed());
    var answered = old.filter(it -> it.answer().equals(answer)).isEmpty();
    var outstandingBefore = answered ? Optional.<Duration>empty() : old.flatMap(Seen::silentSince);
    var outstandingSince =
        isOutstanding ? outstandingBefore.or(() -> Optional.of(now)) : Optional.<Duration>empty();
    var row =
        new Standby(
            incarnation,
            sender.state().equals("streaming") && sender.throughSlot(),
            false,
            sender.confirmed().orElse(Lsn.ZERO),
            outstandingSince.filter(it -> now.minus(it).compareTo(replyTimeout) >= 0),
            Tags.NONE);
    return new Seen(row, answer, outstandingSince, false);
  }

  private static Seen gone(Seen old, Optional<Duration> since) {
    var was = old.row();
    var row = new Standby(was.incarnation(), false, false, was.confirmed(), since, Tags.NONE);
    return new Seen(row, old.answer(), since, true);
  }
}
