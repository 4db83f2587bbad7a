package dev.matriarch.app.table;

import dev.matriarch.app.client.Dialect;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ConditionReport;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** The conditions that an agent reports, as lines below the table of members. */
public final class ConditionLines {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(ZoneId.systemDefault());

  /** These can be intended, and cron mails whatever a script's patronictl prints as an error. */
  private static final Set<String> NOT_FOR_SCRIPTS =
      Set.of(ConditionCode.PAUSED.text(), ConditionCode.NO_FAILOVER_CANDIDATE.text());

  private ConditionLines() {}

  /** Empty in a healthy cluster. */
  public static List<String> of(ClusterReport cluster, Dialect dialect) {
    return cluster.conditions().orElse(List.of()).stream()
        .filter(it -> !dialect.isPatroni() || isForScripts(it))
        .flatMap(ConditionLines::lines)
        .toList();
  }

  private static boolean isForScripts(ConditionReport condition) {
    return !condition.severity().equals(Severity.NOTE.text())
        && !NOT_FOR_SCRIPTS.contains(condition.code());
  }

  public static Stream<String> lines(ConditionReport condition) {
    var since = condition.since().map(it -> TIME.format(Instant.parse(it)));
    var first =
        " %s %s: %s%s"
            .formatted(
                condition.severity().toUpperCase(Locale.ROOT),
                condition.code(),
                PlainText.compact(condition.text()),
                since.map(" (since %s)"::formatted).orElse(""));
    return Stream.concat(
        Stream.of(first),
        condition.advice().map(it -> "   Hint: " + PlainText.compact(it)).stream());
  }
}
