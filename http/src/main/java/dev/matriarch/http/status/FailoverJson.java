package dev.matriarch.http.status;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The body of {@code /failovers}: recent failovers from the cluster record, oldest first. For those
 * that this member won, it adds local timings, which the record may not have yet.
 */
final class FailoverJson {
  private FailoverJson() {}

  static List<Map<String, Object>> of(NodeView view) {
    var won = new HashMap<Long, FailoverSummary>();
    view.failovers().last().forEach(it -> won.put(it.term(), it.summary()));
    var history = view.record().map(ClusterRecord::history).orElse(List.of());
    var rows = new ArrayList<Map<String, Object>>();
    var before = Optional.<HistoryEntry>empty();
    // A lease may be lost during the bootstrap. An entry gets its time once there is a primary.
    var bootstrapping = !history.isEmpty() && history.getFirst().isBootstrap();
    for (var entry : history) {
      if (before.isPresent() && !bootstrapping && !entry.isBootstrap()) {
        var own = Optional.ofNullable(won.get(entry.term()));
        rows.add(row(entry, before.get(), entry.course().or(() -> own)));
      }
      before = Optional.of(entry);
      bootstrapping = bootstrapping && entry.at().isEmpty();
    }
    return rows.subList(Math.max(0, rows.size() - FailoverLog.KEPT_MAX), rows.size());
  }

  private static Map<String, Object> row(
      HistoryEntry entry, HistoryEntry before, Optional<FailoverSummary> course) {
    var row = new LinkedHashMap<String, Object>();
    row.put("term", entry.term());
    row.put("timeline", entry.timeline());
    row.put("ended_timeline", before.timeline());
    row.put("from", before.leader().value());
    row.put("to", entry.leader().value());
    row.put("cause", entry.reason());
    entry.at().ifPresent(at -> row.put("at", at));
    course.ifPresent(it -> {
      row.put("kind", FailoverSummary.kind(it.released()));
      row.put("state", it.outcome());
      it.evidence().ifPresent(evidence -> row.put("evidence", evidence));
      row.put("ballots", it.ballots());
      row.put("phases_ms", inOrder(it.phasesMs()));
      untilWritableMs(it).ifPresent(took -> row.put("until_writable_ms", took));
    });
    return row;
  }

  /** Restores the chronological order of the phases; the voter state file sorts them by name. */
  private static Map<String, Long> inOrder(Map<String, Long> phasesMs) {
    var sorted = new LinkedHashMap<String, Long>();
    for (var phase : FailoverPhase.values()) {
      Optional.ofNullable(phasesMs.get(phase.text())).ifPresent(it -> sorted.put(phase.text(), it));
    }
    sorted.putAll(phasesMs); // adds phases that this version does not know
    return sorted;
  }

  /**
   * The time from the old leader's stop or last contact until writes were accepted; empty before
   * the promotion.
   */
  private static Optional<Long> untilWritableMs(FailoverSummary summary) {
    var phases = summary.phasesMs();
    var all = phases.values().stream().reduce(0L, Long::sum);
    return phases.containsKey(FailoverPhase.PROMOTED.text())
        ? Optional.of(all - phases.getOrDefault(FailoverPhase.ATTACHED.text(), 0L))
        : Optional.empty();
  }
}
