package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the timelines that clients may have written to last.
 *
 * <p>A timeline enters the history when its leader is elected, but that leader may lose the lease
 * before it is promoted. A later timeline also need not descend from it, because the next winner
 * may have received none of its WAL. So the last timeline with writes need not be the newest in the
 * history, nor the newest on any member. If several are possible, the WAL that leads to each of
 * them matters.
 */
public final class LastWritten {
  private LastWritten() {}

  /**
   * Returns the possible timelines, newest first.
   *
   * <p>A timeline was certainly started if a member is on it or a later one forked from it; it then
   * supersedes older ones. It was not started if its own leader reports an older timeline.
   *
   * @param reported the positions that members have reported
   * @return empty if no timeline in the history can have been started
   */
  public static List<Integer> timelines(
      List<HistoryEntry> history, Map<NodeId, Position> reported) {
    var begun = begun(history, reported);
    var last = new ArrayList<Integer>();
    for (var it : history.reversed()) {
      if (begun.contains(it.timeline())) {
        last.add(it.timeline());
        break;
      }
      if (!reported.containsKey(it.leader())) {
        last.add(it.timeline());
      }
    }
    return last;
  }

  private static Set<Integer> begun(List<HistoryEntry> history, Map<NodeId, Position> reported) {
    var begun = new HashSet<Integer>();
    reported.values().forEach(it -> begun.add(it.timeline()));
    var before = 0;
    for (var it : history) {
      begun.add(it.parent().orElse(before));
      before = it.timeline();
    }
    return begun;
  }
}
