package dev.matriarch.protocol.status.failover;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DetectionSettings;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * How close the cluster came to a failover, as one member sees it. For operators only: nothing is
 * decided by it.
 *
 * @param cleared how many suspicions ended without a failover
 * @param replacedAlive says that a failover replaced this member as the leader while its agent kept
 *     running; until it leads again
 */
public record Heartbeats(
    Gaps gaps,
    long cleared,
    Optional<String> replacedAlive,
    Optional<Overdue> silence,
    Optional<Renewal> renewal) {

  public static final Heartbeats NONE =
      new Heartbeats(
          new Gaps(0, Duration.ZERO, Duration.ZERO),
          0,
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  /** The longest gap of the current and of the previous period, so that every scrape sees it. */
  public record Gaps(long period, Duration current, Duration previous) {
    private static final Duration PERIOD = Duration.ofMinutes(5);

    Gaps with(Duration gap, Duration now) {
      var at = now.toSeconds() / PERIOD.toSeconds();
      if (at != period) {
        return new Gaps(at, gap, at == period + 1 ? current : Duration.ZERO);
      }
      return gap.compareTo(current) > 0 ? new Gaps(at, gap, previous) : this;
    }

    public Duration longest(Duration now) {
      var aged = with(Duration.ZERO, now);
      return aged.current.compareTo(aged.previous) > 0 ? aged.current : aged.previous;
    }
  }

  /** No heartbeat has arrived from the leader of {@code timeline} since {@code since}. */
  public record Overdue(int timeline, Duration since) {}

  /** The last renewal of this member's own lease. */
  public record Renewal(Duration at, Duration until, ClusterRecord record) {}

  /** Returns the state after a new view from the election. */
  public Heartbeats seen(ElectionView view, DetectionSettings settings, Duration now) {
    return switch (view.lease()) {
      case LeaseView.Mine(_, var until, var record) -> renewed(until, record, settings, now);
      case LeaseView.Theirs(var leader, var record) ->
          followed(view, record, settings, now).replacedBy(leader, settings, now);
      case LeaseView.Vacant(var known) -> {
        var open = silence.or(() -> known.map(it -> silenceOf(view, it, now)));
        // A lease that was released on purpose has a recent renewal, and is dropped here.
        var unanswered = renewal.filter(it -> isSuspected(it, settings, now));
        yield new Heartbeats(gaps, cleared, replacedAlive, open, unanswered);
      }
      case LeaseView.Loading _, LeaseView.Mute _ ->
          new Heartbeats(gaps, cleared, replacedAlive, Optional.empty(), Optional.empty());
    };
  }

  private static Overdue silenceOf(ElectionView view, ClusterRecord record, Duration now) {
    return new Overdue(record.timeline(), view.overdueSince().orElse(now));
  }

  /** With etcd only the end of the lease makes the others suspect a leader. */
  private static boolean isSuspected(Renewal last, DetectionSettings settings, Duration now) {
    var from = last.record().hasHeartbeats() ? last.at().plus(settings.suspicion()) : last.until();
    return now.compareTo(from) >= 0;
  }

  private Heartbeats renewed(
      Duration until, ClusterRecord record, DetectionSettings settings, Duration now) {
    if (renewal.filter(it -> it.until().equals(until)).isPresent()) {
      return this;
    }
    // After a change to a shorter lease, its end stands still although heartbeats are answered.
    if (until.minus(now).toMillis() > record.ttlMs()) {
      return new Heartbeats(gaps, cleared, Optional.empty(), Optional.empty(), Optional.empty());
    }
    var last =
        renewal.filter(it ->
            it.record().timeline() == record.timeline()
                && it.record().config().equals(record.config()));
    return new Heartbeats(
        last.map(it -> gaps.with(now.minus(it.at()), now)).orElse(gaps),
        cleared + (last.filter(it -> isSuspected(it, settings, now)).isPresent() ? 1 : 0),
        Optional.empty(),
        Optional.empty(),
        Optional.of(new Renewal(now, until, record)));
  }

  private Heartbeats followed(
      ElectionView view, ClusterRecord record, DetectionSettings settings, Duration now) {
    var next = view.overdueSince().map(it -> new Overdue(record.timeline(), it));
    var ended = silence.filter(it -> next.isEmpty() && it.timeline() == record.timeline());
    var gap = ended.map(it -> now.minus(it.since()));
    var wasSuspected =
        gap.filter(it -> !record.hasHeartbeats() || it.compareTo(settings.suspicion()) >= 0);
    return new Heartbeats(
        gap.map(it -> gaps.with(it, now)).orElse(gaps),
        cleared + (wasSuspected.isPresent() ? 1 : 0),
        replacedAlive,
        next,
        renewal);
  }

  private Heartbeats replacedBy(NodeId leader, DetectionSettings settings, Duration now) {
    var text =
        renewal
            .filter(it -> isSuspected(it, settings, now))
            .map(it -> advice(leader, it, now.minus(it.at())));
    return new Heartbeats(gaps, cleared, text.or(() -> replacedAlive), silence, Optional.empty());
  }

  private static String advice(NodeId leader, Renewal last, Duration silent) {
    var enough = silent.toSeconds() + 2;
    var ttl = enough + 2;
    var keys =
        !last.record().hasHeartbeats()
            ? "ttl: " + ttl
            : ttl * 1000 > last.record().ttlMs()
                ? "suspicion: %d with ttl: %d".formatted(enough, ttl)
                : "suspicion: " + enough;
    return String.format(
        Locale.ROOT,
        "was still running when %s replaced it as the leader; it was out of contact for %.1f s, and"
            + " \"%s\" would have avoided that failover",
        leader,
        silent.toMillis() / 1e3,
        keys);
  }
}
