package dev.matriarch.protocol.repair;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.VoterSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the cells of the tables in these tests. The member's WAL is on timeline 1. */
final class Histories {
  static final NodeId LEADER = new NodeId("a");

  private Histories() {}

  /**
   * The last complete record ends at 100.
   *
   * @param isCut whether a record up to 400 follows, cut at the segment's end at 200
   * @param hasTimeline2 whether the history file of timeline 2 is there, without a record
   */
  static WalEnd end(boolean isCut, boolean hasTimeline2) {
    return new WalEnd(
        new Position(1, new Lsn(100)),
        new Lsn(isCut ? 200 : 100),
        isCut ? Optional.of(new Lsn(400)) : Optional.empty(),
        hasTimeline2 ? List.of(2) : List.of());
  }

  /** Reads "unknown", "no fork", or forks such as "2 from 1 at 100, 3 from 2 at 200". */
  static Optional<ClusterRecord> record(String forks) {
    if (forks.equals("unknown")) {
      return Optional.empty();
    }
    var history = new ArrayList<HistoryEntry>();
    if (!forks.equals("no fork")) {
      for (var fork : forks.split(", ", -1)) {
        var words = fork.split(" ", -1);
        var timeline = Integer.parseInt(words[0]);
        var parent = Optional.of(Integer.parseInt(words[2]));
        var at = new Lsn(Long.parseLong(words[4]));
        history.add(new HistoryEntry(timeline, timeline, at, LEADER, Optional.empty(), "", parent));
      }
    }
    var timeline = history.size() + 1;
    return Optional.of(
        new ClusterRecord(
            timeline,
            Optional.of(LEADER),
            Optional.of(LEADER),
            timeline,
            VoterSet.withUnknownStores(Set.of(LEADER)),
            Optional.empty(),
            Optional.empty(),
            history,
            5000,
            Optional.empty(),
            Map.of()));
  }

  /** The first word of each repair, or "none". */
  static String text(List<Repair> repairs) {
    var words = repairs.stream().map(it -> it.name().substring(0, it.name().indexOf('_')));
    return repairs.isEmpty() ? "none" : String.join(" ", words.toList());
  }
}
