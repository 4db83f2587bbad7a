package dev.matriarch.actors.journal;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The lines for changes of the leader: a failure is WARNING, a switchover is INFO. */
final class LeaderLines {
  /** How the history's reason begins if the leader before did not step down. */
  private static final String LOST = "the leader is lost";

  private Optional<NodeId> last = Optional.empty();

  /** Whether the reason for the last leader's departure has been logged. */
  private boolean explained;

  private boolean stepsDown;

  /** This member releases its lease, and has logged why. */
  void stepsDown() {
    stepsDown = true;
  }

  /**
   * The lines for a view with another leader than before, or with none.
   *
   * @param members what they last reported
   */
  List<Line> changed(
      NodeId self, ElectionView view, Collection<MemberStatus> members, Duration now) {
    return switch (view.lease()) {
      case LeaseView.Mine(_, _, var record) -> List.of(elected(self, self, record));
      case LeaseView.Theirs(var leader, var record) -> List.of(elected(self, leader, record));
      case LeaseView.Vacant _ ->
          last.map(it -> gone(self, it, view, members, now)).orElse(List.of());
      case LeaseView.Loading _, LeaseView.Mute _ -> List.of(); // the election logs its own failure
    };
  }

  private List<Line> gone(
      NodeId self,
      NodeId leader,
      ElectionView view,
      Collection<MemberStatus> members,
      Duration now) {
    explained = leader.equals(self) || view.departure().isPresent();
    if (leader.equals(self)) {
      return List.of(
          stepsDown
              ? Line.info("this member is no longer the leader")
              : Line.warning("this member is no longer the leader: it could not renew its lease"));
    }
    if (view.departure().isEmpty()) {
      return List.of(Line.info("an election has started; the last leader was " + leader));
    }
    var departure = view.departure().get();
    var text = departed(leader, departure, view.overdueSince().map(now::minus));
    return departure.isPlanned()
        ? List.of(Line.info(text))
        : Stream.concat(Stream.of(Line.warning(text)), positions(members).stream()).toList();
  }

  private static String departed(NodeId leader, Departure departure, Optional<Duration> silence) {
    return (departure.released() ? "the leader %s stepped down%s%s" : "lost the leader %s%s%s")
        .formatted(
            leader,
            departure.because().map(it -> ": " + DisplayText.cause(it)).orElse(""),
            silence
                .map(it -> " (no heartbeat for %s)".formatted(DisplayText.duration(it)))
                .orElse(""));
  }

  /** They explain who wins, and how much an asynchronous failover may lose. */
  private static Optional<Line> positions(Collection<MemberStatus> members) {
    var known =
        members.stream()
            .flatMap(it -> it.newest().map(lsn -> it.node() + " " + lsn).stream())
            .collect(Collectors.joining(", "));
    return Optional.of(Line.info("last reported WAL positions: " + known))
        .filter(_ -> !known.isEmpty());
  }

  private Line elected(NodeId self, NodeId leader, ClusterRecord record) {
    var before = last;
    var unexplained = !explained;
    last = Optional.of(leader);
    explained = false;
    stepsDown = false;
    var who = leader.equals(self) ? "this member" : leader.value();
    var reign =
        "term %d, %s"
            .formatted(
                record.term(),
                record.followsSource() ? "standby cluster" : "timeline " + record.timeline());
    if (before.isEmpty()) {
      return Line.info("%s is the leader (%s)".formatted(who, reign));
    }
    if (before.get().equals(leader)) {
      return Line.info("%s is the leader again (%s)".formatted(who, reign));
    }
    var text = "%s is the new leader (%s), replacing %s".formatted(who, reign, before.get());
    return unexplained && isFailover(record)
        ? Line.warning(text + ", which the other members have lost")
        : Line.info(text);
  }

  /** The reason has a colon only if the leader stepped down. */
  private static boolean isFailover(ClusterRecord record) {
    return record.history().stream()
        .filter(it -> it.term() == record.term())
        .anyMatch(it -> it.reason().startsWith(LOST) && !it.reason().contains(": "));
  }
}
