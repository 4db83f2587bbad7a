package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.Succession;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks the bound on data loss in asynchronous mode.
 *
 * <p>Let <i>A</i> be the end of the WAL that the last primary wrote: the primary of the newest
 * written timeline in the record that the winner adopted. Let <i>K</i> be the highest position on
 * the path to <i>A</i> that was reported to the winner. None of its voters has the WAL between
 * them, so no rule can save it. Of the WAL up to <i>K</i> the winner may miss at most {@code
 * maximum_lag_on_failover} ({@link dev.matriarch.protocol.timeline.WalLoss}):
 *
 * <pre>lost ≤ maximum_lag_on_failover + (A − K)</pre>
 *
 * <p>Distances are in bytes along the timeline history of <i>A</i>. The check runs at the
 * promotion, on the WAL that the winner really has. A forced failover is exempt.
 */
final class LossLedger {
  private record Place(NodeId node, int timeline) {}

  private record Report(ElectionHost by, Position position) {}

  private record Win(ClusterRecord adopted, List<Report> reported) {}

  private final ElectionWorld world;

  /** What the primary of a timeline has written. */
  private final Map<Integer, Wal> written = new HashMap<>();

  private final Map<Place, Win> wins = new HashMap<>();

  LossLedger(ElectionWorld world) {
    this.world = world;
  }

  void forget() {
    written.clear();
  }

  void written(Wal wal) {
    written.put(wal.timeline(), wal);
  }

  /**
   * Notes what {@code node} knew when it proposed its first record, based on {@code adopted}.
   *
   * @param promises the promises that it won with
   * @param switchover the old leader's switchover, if any
   */
  void won(
      NodeId node,
      ElectionRole.Accepting winner,
      ClusterRecord adopted,
      List<ElectionMessage.Promise> promises,
      Optional<Succession> switchover) {
    var timeline = winner.proposal().value().record().timeline();
    if (mayLose(winner.purpose())) {
      return;
    }
    if (timeline == adopted.timeline()) {
      return; // a re-election: the loss was decided when it first won this timeline
    }
    var reported = new ArrayList<Report>();
    promises.forEach(it -> addReport(it.from(), it.position(), adopted, reported));
    switchover.ifPresent(it -> addReport(it.from(), it.walEnd(), adopted, reported));
    wins.put(new Place(node, timeline), new Win(adopted, List.copyOf(reported)));
  }

  private static boolean mayLose(ElectionRole.Purpose purpose) {
    return switch (purpose) {
      case ElectionRole.Purpose.Lead lead -> lead.acceptsLoss();
      case ElectionRole.Purpose.Inherit _ -> false;
      case ElectionRole.Purpose.Caretaker _ -> true;
    };
  }

  private void addReport(
      NodeId from, Optional<Position> position, ClusterRecord adopted, List<Report> reported) {
    position
        .filter(it -> it.timeline() <= adopted.timeline() && adopted.isInGeneration(it.timeline()))
        .ifPresent(it -> reported.add(new Report(world.host(from), it)));
  }

  /** Checks the bound for a host that is promoted with this WAL. */
  void promoted(ElectionHost host, int timeline, Wal wal) {
    var win = Optional.ofNullable(wins.get(new Place(host.id, timeline)));
    var last = win.flatMap(it -> lastWritten(it.adopted()));
    if (last.isEmpty()) {
      return;
    }
    var lastWal = last.get();
    var lost = lastWal.end() - wal.commonWith(lastWal).end();
    var known = win.get().reported().stream().mapToLong(it -> known(it, lastWal)).max().orElse(0);
    var bound = world.setup.lagMaxBytes() + lastWal.end() - known;
    if (lost > 0) {
      world.marks.reached(Mark.LOST_WITHIN_THE_BOUND);
    }
    Violation.require(
        lost <= bound,
        () ->
            "%s is missing %d acknowledged bytes of timeline %d; the limit is %d"
                .formatted(host.id, lost, lastWal.timeline(), bound));
  }

  private Optional<Wal> lastWritten(ClusterRecord adopted) {
    if (adopted.sync().isPresent() || adopted.systemIdentifier().isEmpty()) {
      return Optional.empty();
    }
    return adopted.history().reversed().stream()
        .flatMap(it -> Optional.ofNullable(written.get(it.timeline())).stream())
        .findFirst();
  }

  /** A voter's reported position along the last primary's WAL, capped at what it really has. */
  private static long known(Report reported, Wal lastWal) {
    var position = reported.position();
    var reached = Math.min(position.lsn().bytes(), lastWal.reaches(position.timeline()));
    return reported
        .by()
        .postgres
        .wal
        .map(it -> Math.min(reached, it.commonWith(lastWal).end()))
        .orElse(0L);
  }
}
