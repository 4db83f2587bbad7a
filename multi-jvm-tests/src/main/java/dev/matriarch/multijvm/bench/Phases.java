package dev.matriarch.multijvm.bench;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.report.LogTime;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The phases of a failover, as the new primary reports them. */
final class Phases {
  private static final Pattern LINE = Pattern.compile("[-0-9]+ [0-9:,]+ [A-Z]+: (.*)");

  private Phases() {}

  /**
   * The events in the primary's log, in milliseconds since the fault, and the duration of each
   * phase from {@code /failovers}, as {@code took_…}.
   *
   * @param mark the length of the log before the fault
   */
  static Map<String, Double> reportedBy(JvmNode primary, int mark, Instant fault) {
    var phases = logged(primary.logSince(mark), fault);
    primary.rest().json("/failovers").map(Phases::recorded).ifPresent(phases::putAll);
    return phases;
  }

  /** The {@code phases_ms} of the latest failover; may be empty. */
  static Map<String, Double> recorded(JsonNode failovers) {
    var phases = new LinkedHashMap<String, Double>();
    if (!failovers.isEmpty()) {
      failovers
          .get(failovers.size() - 1)
          .path("phases_ms")
          .properties()
          .forEach(it -> phases.put("took_" + it.getKey(), it.getValue().asDouble()));
    }
    return phases;
  }

  /** The first line of each kind, in milliseconds since the fault. */
  static Map<String, Double> logged(List<String> log, Instant fault) {
    var phases = new LinkedHashMap<String, Double>();
    for (var line : log) {
      var parts = LINE.matcher(line);
      var time = LogTime.of(line, ZoneId.systemDefault());
      if (parts.matches() && time.isPresent()) {
        var ms = Duration.between(fault, time.get()).toMillis();
        phase(parts.group(1)).ifPresent(it -> phases.putIfAbsent(it, (double) ms));
      }
    }
    return phases;
  }

  private static Optional<String> phase(String message) {
    if (message.matches(
        "(lost the leader|the leader \\S+ stepped down|an election has started).*")) {
      return Optional.of("leader_lost");
    }
    if (message.matches("this member is the (new )?leader.*")) {
      return Optional.of("elected");
    }
    return message.startsWith("promotion completed") ? Optional.of("promoted") : Optional.empty();
  }
}
