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
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.TimelineReservation;
import dev.matriarch.protocol.timeline.LastWritten;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether a candidate is eligible, and derives the first record of its term.
 *
 * <p>For example, b was elected for timeline 8 and died before c saw any of it. Candidate c is
 * still on timeline 7, where PostgreSQL would choose 8 again. Its first record takes the adopted
 * record's 8 plus one, and notes that 9 begins at its position on timeline 7.
 */
final class FirstRecord {
  private FirstRecord() {}

  /** How many bytes of the WAL of {@code other} this node is missing. */
  private record Lag(ElectionMessage.Promise other, long bytes) {}

  /** Evaluates the promises of a quorum; {@code adopted} is the newest record among them. */
  static WinCheck of(
      Transition turn,
      ClusterRecord adopted,
      ElectionRole.Preparing preparing,
      ElectionRole.Purpose.Lead purpose) {
    var promises = preparing.promises().values();
    var ballot = preparing.ballot();
    if (adopted.memberList().hasRemoved(turn.self())) {
      return new WinCheck.Ineligible("this member was removed");
    }
    var isIncumbent = CandidateRules.isIncumbent(turn, Optional.of(adopted));
    if (!isIncumbent
        && turn.local.primaryOn().isPresent()
        && (adopted.elected().isPresent() || adopted.awaitsFirstLeader())) {
      // A deposed primary, for example after a freeze. Winning now would resume a timeline that the
      // cluster has left.
      return new WinCheck.Ineligible("another node was elected meanwhile; PostgreSQL stops first");
    }
    if (purpose.acceptsLoss() && adopted.systemIdentifier().isEmpty()) {
      return new WinCheck.Ineligible("there is no cluster yet that could have lost anything");
    }
    if (adopted.systemIdentifier().isEmpty() && BootstrapRules.mayDiscardWal(turn, promises)) {
      return new WinCheck.Ineligible("another member may have more WAL");
    }
    if (purpose.fetch().isPresent()
        && !isIncumbent
        && !adopted.awaitsFirstLeader()
        && turn.local.hasDataOf(adopted)) {
      var obstacle = ForceRules.obstacle(turn, adopted, preparing, purpose.fetch().get());
      if (obstacle.isPresent()) {
        return obstacle.get();
      }
    }
    // New data has no commits yet that a winner could lack.
    var skipsComparison = purpose.acceptsLoss() || adopted.awaitsFirstLeader();
    var sync = skipsComparison ? Optional.<SyncSet>empty() : adopted.sync();
    if (sync.isPresent()) {
      var obstacle = SynchronousWinRules.obstacle(turn, adopted, sync.get(), promises);
      if (obstacle.isEmpty() && !isIncumbent) {
        obstacle = ConfirmedRules.obstacle(turn, adopted, promises);
      }
      if (obstacle.isPresent()) {
        // An incumbent wrote all WAL that its standbys have. If it seems to be behind, its own
        // position is stale, and it waits for the next observation.
        return isIncumbent && obstacle.get() instanceof WinCheck.Behind
            ? new WinCheck.Waits()
            : obstacle.get();
      }
    } else if (!isIncumbent && !isEligibleByLag(turn, adopted, promises, skipsComparison)) {
      return new WinCheck.Ineligible("another node holds WAL that would be lost");
    } else if (!isIncumbent && !skipsComparison && !turn.leaderContact.hasYielded()) {
      var better = betterCandidate(turn, adopted, promises);
      if (better.isPresent()) {
        return new WinCheck.Behind(better.get());
      }
    }
    var first =
        isIncumbent
            ? adopted.ledBy(ballot.term(), turn.self(), adopted.timeline())
            : onNewTimeline(turn, adopted, ballot, purpose);
    return new WinCheck.Wins(
        first.withSync(
            skipsComparison && adopted.sync().isPresent()
                ? Optional.of(SynchronousWinRules.withoutComparison(turn, adopted))
                : sync.map(it -> SynchronousWinRules.joined(turn, it))));
  }

  /** The first record of a successor that has all WAL of the old leader. */
  static ClusterRecord inherited(Transition turn, Ballot ballot, String reason) {
    var adopted = turn.voter.record().orElseThrow();
    var first = onNewTimeline(turn, adopted, ballot, ElectionRole.Purpose.Lead.because(reason));
    var history = new ArrayList<>(first.history());
    history.add(history.removeLast().endingParent());
    return first
        .withHistory(history)
        .withSync(adopted.sync().map(it -> SynchronousWinRules.joined(turn, it)));
  }

  /**
   * Asynchronous mode or forced failover: whether this node has usable data and, unless a loss is
   * accepted, is within {@code maximum_lag_on_failover} of every voter and of the last leader.
   */
  private static boolean isEligibleByLag(
      Transition turn,
      ClusterRecord adopted,
      Collection<ElectionMessage.Promise> promises,
      boolean acceptsLoss) {
    var local = turn.local;
    var isBootstrapped = adopted.systemIdentifier().isPresent();
    var hasUsableData =
        isBootstrapped
            ? local.hasDataOf(adopted)
                && local.position().filter(it -> isOfCluster(it, adopted)).isPresent()
            : local.position().isPresent() || others(turn, adopted, promises).findAny().isEmpty();
    var lags = lags(turn, adopted, promises).stream();
    return local.promotable()
        && hasUsableData
        && (acceptsLoss
            || (lags.allMatch(it -> it.bytes() <= local.lagMaxBytes())
                && CandidateRules.isWithinMaximumLag(turn, adopted)));
  }

  /**
   * A later timeline than the record's comes from a manual promotion, except in a standby cluster,
   * where it comes from the source.
   */
  static boolean isOfCluster(Position position, ClusterRecord adopted) {
    return position.timeline() <= adopted.timeline()
        || adopted.followsSource()
        || TimelineReservation.isOpen(adopted);
  }

  /**
   * Asynchronous mode: the most advanced promotable voter with any WAL that this node is missing.
   */
  private static Optional<ElectionMessage.Promise> betterCandidate(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    return lags(turn, adopted, promises).stream()
        .filter(it -> it.bytes() > 0)
        .map(Lag::other)
        .filter(it -> it.able() && !adopted.memberList().hasRemoved(it.from()))
        .max(SynchronousWinRules.BY_POSITION);
  }

  /**
   * The voter from which a forced candidate fetches. In asynchronous mode the highest position may
   * be on a timeline that no client wrote to, so the one with the most written WAL is chosen.
   */
  static Optional<ElectionMessage.Promise> holderOfMostWal(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    var covered = SynchronousWinRules.covered(turn, turn.position().orElseThrow());
    return lags(turn, adopted, promises).stream()
        .filter(it -> it.other().position().orElseThrow().compareTo(covered) > 0)
        .max(
            Comparator.comparingLong((Lag it) -> adopted.sync().isPresent() ? 0 : it.bytes())
                .thenComparing(Lag::other, SynchronousWinRules.BY_POSITION))
        .map(Lag::other);
  }

  private static List<Lag> lags(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    var mine = turn.local.position();
    var others = others(turn, adopted, promises).toList();
    var positions = new HashMap<NodeId, Position>();
    others.forEach(it -> positions.put(it.from(), it.position().orElseThrow()));
    mine.ifPresent(it -> positions.put(turn.self(), it));
    var history = adopted.history();
    var last = LastWritten.timelines(history, positions);
    return others.stream()
        .map(other -> {
          var its = other.position().orElseThrow();
          return new Lag(
              other, mine.map(it -> WalLoss.bytes(it, its, history, last)).orElse(Long.MAX_VALUE));
        })
        .toList();
  }

  /** The promises of the other voters whose WAL may contain acknowledged commits. */
  private static Stream<ElectionMessage.Promise> others(
      Transition turn, ClusterRecord adopted, Collection<ElectionMessage.Promise> promises) {
    return promises.stream()
        .filter(it -> !it.from().equals(turn.self()) && position(it, adopted).isPresent());
  }

  /** Empty if the voter's WAL is not part of the cluster's current data. */
  static Optional<Position> position(ElectionMessage.Promise promise, ClusterRecord adopted) {
    return promise
        .position()
        .filter(it ->
            adopted.systemIdentifier().isEmpty()
                || (isOfCluster(it, adopted) && !adopted.hasGivenUp(it.timeline())));
  }

  private static ClusterRecord onNewTimeline(
      Transition turn, ClusterRecord adopted, Ballot ballot, ElectionRole.Purpose.Lead purpose) {
    var local = turn.local;
    var localTimeline = local.position().map(Position::timeline).orElse(0);
    if (adopted.followsSource() && local.primaryOn().isEmpty()) {
      var used =
          adopted.history().isEmpty()
              ? localTimeline
              : Math.max(localTimeline, adopted.history().getLast().timeline());
      return adopted.ledBy(
          ballot.term(), turn.self(), TimelineReservation.next(adopted.timeline(), used));
    }
    // The record assigns the number: an earlier winner may have started a timeline that this
    // PostgreSQL has never seen. A primary that bootstraps the cluster keeps its own.
    var timeline = local.primaryOn().orElse(local.timelineAfter(adopted.timeline()));
    var entry =
        new HistoryEntry(
            ballot.term(),
            timeline,
            local.position().map(Position::lsn).orElse(Lsn.ZERO),
            turn.self(),
            Optional.empty(),
            reason(adopted, purpose),
            Optional.of(localTimeline).filter(it -> it > 0 && it < timeline));
    var history = new ArrayList<>(adopted.history());
    history.add(entry);
    return adopted.ledBy(ballot.term(), turn.self(), timeline).withHistory(history);
  }

  /** The reason for the history entry. */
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
    return purpose.acceptsLoss() ? HistoryEntry.FORCED + purpose.reason() : purpose.reason();
  }
}
