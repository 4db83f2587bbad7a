package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.TimelineReservation;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.timeline.LastWritten;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** What a winner makes of the record that it adopts: the first record of its term. */
final class FirstRecord {
  private FirstRecord() {}

  /** What {@code other} holds and this node does not. */
  private record Lack(ElectionMessage.Promise other, long bytes) {}

  /** Before anything was ever stored here, the configured members vote. */
  static ClusterRecord virgin(Transition turn, Set<Voter> answered) {
    var electorate = VoterSet.ofUnheard(turn.machine.members());
    for (var voter : answered) {
      if (turn.machine.members().contains(voter.node())) {
        electorate = electorate.with(voter);
      }
    }
    var origin = turn.machine.founding().origin();
    if (origin.isPresent()) {
      return origin.get().withVoters(electorate, Optional.empty());
    }
    return new ClusterRecord(
        0,
        Optional.empty(),
        Optional.empty(),
        0,
        electorate,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        turn.machine.founding().ttlMs(),
        Optional.empty(),
        turn.machine.founding().config());
  }

  /** What {@code promises} of a quorum allow; {@code adopted} is the newest record among them. */
  static WinCheck of(
      Transition turn,
      ClusterRecord adopted,
      Collection<ElectionMessage.Promise> promises,
      Ballot ballot,
      ElectionRole.Purpose.Lead purpose) {
    var goesOn = CandidateRules.goesOn(turn, Optional.of(adopted));
    if (!goesOn
        && turn.local.primaryOn().isPresent()
        && (adopted.elected().isPresent() || adopted.awaitsFirstLeader())) {
      return new WinCheck.Unfit("another node was elected meanwhile; PostgreSQL stops first");
    }
    if (purpose.acceptsLoss() && adopted.systemIdentifier().isEmpty()) {
      return new WinCheck.Unfit("there is no cluster yet that could have lost anything");
    }
    // New data has no commits yet that a winner could lack.
    var skipsComparison = purpose.acceptsLoss() || adopted.awaitsFirstLeader();
    var sync = adopted.sync().filter(_ -> !skipsComparison);
    if (sync.isPresent()) {
      var missing = SynchronousWinRules.missing(turn, adopted, sync.get(), promises);
      if (missing.isPresent()) {
        // Nobody but itself has written what its standbys hold: it has not looked since.
        return goesOn && missing.get() instanceof WinCheck.Behind
            ? new WinCheck.Waits()
            : missing.get();
      }
    } else if (!goesOn && !isNear(turn, adopted, promises, skipsComparison)) {
      return new WinCheck.Unfit("another node holds WAL that would be lost");
    } else if (!goesOn && !skipsComparison && !turn.hearing.hasLetGo()) {
      var better = better(turn, adopted, promises);
      if (better.isPresent()) {
        return new WinCheck.Behind(better.get());
      }
    }
    var first =
        goesOn
            ? adopted.ledBy(ballot.term(), turn.self(), adopted.timeline())
            : onNewTimeline(turn, adopted, ballot, purpose);
    return new WinCheck.Wins(
        first.withSync(
            skipsComparison && adopted.sync().isPresent()
                ? Optional.of(SynchronousWinRules.alone(turn))
                : sync.map(it -> SynchronousWinRules.joined(turn, it))));
  }

  /** What the successor makes of the record of a leader whose WAL is all here. */
  static ClusterRecord inherited(Transition turn, Ballot ballot, String reason) {
    var adopted = turn.voter.record().orElseThrow();
    var first = onNewTimeline(turn, adopted, ballot, ElectionRole.Purpose.Lead.because(reason));
    var history = new ArrayList<>(first.history());
    history.add(history.removeLast().endingParent());
    return first
        .withHistory(history)
        .withSync(adopted.sync().map(it -> SynchronousWinRules.joined(turn, it)));
  }

  /** Asynchronous mode: whether not too much of what the others hold is missing here. */
  private static boolean isNear(
      Transition turn,
      ClusterRecord adopted,
      Collection<ElectionMessage.Promise> promises,
      boolean acceptsLoss) {
    var local = turn.local;
    var founded = adopted.systemIdentifier().isPresent();
    var able =
        founded
            ? local.hasDataOf(adopted)
                && local.position().filter(it -> isOfCluster(it, adopted)).isPresent()
            : local.position().isPresent() || others(turn, adopted, promises).findAny().isEmpty();
    var lacks = lacks(turn, adopted, promises).stream();
    return local.able()
        && able
        && (acceptsLoss
            || (lacks.allMatch(it -> it.bytes() <= local.lagMaxBytes())
                && CandidateRules.isNearLeader(turn, adopted)));
  }

  /** A later timeline than the record's comes from a manual promotion, or from the source. */
  private static boolean isOfCluster(Position position, ClusterRecord adopted) {
    return position.timeline() <= adopted.timeline()
        || adopted.followsSource()
        || TimelineReservation.isOpen(adopted);
  }

  /** Asynchronous mode: who could lead and holds WAL that is missing here, however little. */
  private static Optional<ElectionMessage.Promise> better(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    return lacks(turn, adopted, promises).stream()
        .filter(it -> it.bytes() > 0)
        .map(Lack::other)
        .filter(ElectionMessage.Promise::able)
        .max(SynchronousWinRules.BY_POSITION);
  }

  private static List<Lack> lacks(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    var mine = turn.local.position();
    var others = others(turn, adopted, promises).toList();
    var told = new HashMap<NodeId, Position>();
    others.forEach(it -> told.put(it.from(), it.position().orElseThrow()));
    mine.ifPresent(it -> told.put(turn.self(), it));
    var history = adopted.history();
    var last = LastWritten.timelines(history, told);
    return others.stream()
        .map(other -> {
          var its = other.position().orElseThrow();
          return new Lack(
              other, mine.map(it -> WalLoss.bytes(it, its, history, last)).orElse(Long.MAX_VALUE));
        })
        .toList();
  }

  /** Who else has promised, and holds WAL that may have been acknowledged. */
  private static Stream<ElectionMessage.Promise> others(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    var founded = adopted.systemIdentifier().isPresent();
    return promises.stream()
        .filter(it -> !it.from().equals(turn.self()))
        .filter(it ->
            it.position()
                .filter(at ->
                    !founded || (isOfCluster(at, adopted) && adopted.isInGeneration(at.timeline())))
                .isPresent());
  }

  private static ClusterRecord onNewTimeline(
      Transition turn, ClusterRecord adopted, Ballot ballot, ElectionRole.Purpose.Lead purpose) {
    var local = turn.local;
    var held = local.position().map(Position::timeline).orElse(0);
    if (adopted.followsSource() && local.primaryOn().isEmpty()) {
      var used =
          adopted.history().isEmpty()
              ? held
              : Math.max(held, adopted.history().getLast().timeline());
      return adopted.ledBy(
          ballot.term(), turn.self(), TimelineReservation.next(adopted.timeline(), used));
    }
    var timeline = local.primaryOn().orElse(Math.max(adopted.timeline(), held) + 1);
    var entry =
        new HistoryEntry(
            ballot.term(),
            timeline,
            local.position().map(Position::lsn).orElse(Lsn.ZERO),
            turn.self(),
            Optional.empty(),
            reason(adopted, purpose),
            Optional.of(held).filter(it -> it > 0 && it < timeline));
    var history = new ArrayList<>(adopted.history());
    history.add(entry);
    return adopted.ledBy(ballot.term(), turn.self(), timeline).withHistory(history);
  }

  /** As the history tells it. */
  private static String reason(ClusterRecord adopted, ElectionRole.Purpose.Lead purpose) {
    if (adopted.elected().isEmpty() && adopted.systemIdentifier().isEmpty()) {
      return HistoryEntry.BOOTSTRAP;
    }
    if (adopted.awaitsFirstLeader()) {
      return adopted.generation().orElseThrow().origin();
    }
    if (MajorityRecovery.isBegunBy(adopted)) {
      return "recovered after the loss of a majority, commits may be lost";
    }
    return purpose.acceptsLoss()
        ? "forced, commits may be lost: " + purpose.reason()
        : purpose.reason();
  }
}
