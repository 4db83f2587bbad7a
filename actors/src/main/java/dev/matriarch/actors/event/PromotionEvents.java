package dev.matriarch.actors.event;

import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The failovers and switchovers of the cluster's history. Every member derives the same events, so
 * they are known even if the winner is down, an older agent, or Patroni.
 */
final class PromotionEvents {
  /** The stored reasons of an election after the leader has released its lease. */
  private static final Pattern RELEASED =
      Pattern.compile("^the leader (handed over|is lost: )|^an operator's order$| has given up$");

  private PromotionEvents() {}

  /** Fewer than the log keeps, so that none is added again after it was dropped. */
  static List<Event> of(List<HistoryEntry> history) {
    return history.stream()
        .skip(Math.max(0, history.size() - FailoverLog.KEPT_MAX))
        .filter(it -> it.parent().isPresent() && !it.isBootstrap())
        .flatMap(it -> it.at().flatMap(ScheduledTime::instant).map(at -> event(it, at)).stream())
        .toList();
  }

  private static Event event(HistoryEntry entry, Instant at) {
    var isPlanned =
        entry.beginsGeneration()
            || entry.reason().equals(HistoryEntry.PROMOTION)
            || Failover.isPlanned(RELEASED.matcher(entry.reason()).find(), entry.reason());
    var event =
        Event.of(
            at,
            isPlanned ? Event.Kind.SWITCHOVER : Event.Kind.FAILOVER,
            isPlanned ? Severity.NOTE : Severity.WARNING,
            entry.leader(),
            "%s was promoted to primary on timeline %d: %s"
                .formatted(entry.leader(), entry.timeline(), DisplayText.cause(entry.reason())));
    // With etcd, only the leader knows the term.
    return new Event(
        "timeline-%d-%x".formatted(entry.timeline(), entry.fork().bytes()), at, event.fields());
  }
}
