package dev.matriarch.app.cli.table;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.Dialect;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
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
    if (cluster.conditions().isMissingNode()) {
      return cluster.members().stream().flatMap(ConditionLines::ofOlderAgent).toList();
    }
    return cluster
        .conditions()
        .valueStream()
        .filter(it -> !dialect.isPatroni() || isForScripts(it))
        .flatMap(ConditionLines::lines)
        .toList();
  }

  private static boolean isForScripts(JsonNode condition) {
    return !condition.path("severity").asText().equals(Severity.NOTE.text())
        && !NOT_FOR_SCRIPTS.contains(condition.path("code").asText());
  }

  private static Stream<String> lines(JsonNode condition) {
    var since = condition.optional("since").map(it -> TIME.format(Instant.parse(it.asText())));
    var first =
        " %s %s: %s%s"
            .formatted(
                condition.path("severity").asText().toUpperCase(Locale.ROOT),
                condition.path("code").asText(),
                oneLine(condition.path("text")),
                since.map(" (since %s)"::formatted).orElse(""));
    return Stream.concat(
        Stream.of(first),
        condition.optional("advice").map(it -> "   Hint: " + oneLine(it)).stream());
  }

  private static Stream<String> ofOlderAgent(ClusterReport.Member member) {
    var json = member.json();
    return Stream.concat(
            Stream.of(json.path("trouble"), json.path("rehearsal_failure")),
            json.path("problems").valueStream())
        .filter(JsonNode::isTextual)
        .map(it -> " %s: %s".formatted(member.name(), oneLine(it)));
  }

  /** The texts quote other programs, and go to a terminal. */
  private static String oneLine(JsonNode text) {
    return text.asText().replaceAll("[\\s\\p{Cc}]+", " ");
  }
}
