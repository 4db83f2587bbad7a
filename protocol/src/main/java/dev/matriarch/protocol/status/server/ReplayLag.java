package dev.matriarch.protocol.status.server;

import dev.matriarch.protocol.model.Lsn;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * For how long the leader has had WAL that the local standby has not replayed. The time of the last
 * replayed commit cannot tell that: it also grows old while nothing is written.
 *
 * @param pending positions of the leader that are not replayed yet, the oldest first
 */
public record ReplayLag(List<Mark> pending, Duration time) {
  public static final ReplayLag NONE = new ReplayLag(List.of(), Duration.ZERO);

  /** The marks are this fraction of the lag apart, which keeps a stuck standby's list short. */
  private static final int RESOLUTION = 32;

  /** The leader's WAL reached {@code end} no later than {@code at}. */
  public record Mark(Lsn end, Duration at) {}

  /** For a standby that is seen for the first time, and has replayed nothing since {@code at}. */
  public static ReplayLag since(Duration at, Lsn leaderEnd) {
    return new ReplayLag(List.of(new Mark(leaderEnd, at)), Duration.ZERO);
  }

  public ReplayLag observed(Lsn replayed, Lsn leaderEnd, Duration now) {
    var isDue =
        pending.isEmpty()
            || pending.getLast().end().compareTo(replayed) <= 0
            || now.minus(pending.getLast().at()).compareTo(time.dividedBy(RESOLUTION)) >= 0;
    var marks =
        Stream.concat(
                pending.stream(), isDue ? Stream.of(new Mark(leaderEnd, now)) : Stream.empty())
            // A new leader can have less WAL than the previous one had.
            .map(it -> it.end().compareTo(leaderEnd) > 0 ? new Mark(leaderEnd, it.at()) : it)
            .filter(it -> it.end().compareTo(replayed) > 0)
            .toList();
    return new ReplayLag(marks, marks.isEmpty() ? Duration.ZERO : now.minus(marks.getFirst().at()));
  }
}
