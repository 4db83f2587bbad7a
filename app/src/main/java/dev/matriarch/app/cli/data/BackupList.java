package dev.matriarch.app.cli.data;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import dev.matriarch.app.cli.table.OutputFormat;
import dev.matriarch.app.cli.table.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** {@code backup --list}: the answer to {@code POST /list-backups}. */
record BackupList(JsonNode json) {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final List<String> COLUMNS =
      List.of("Backup", "Type", "Repo", "Finished", "TL", "Size", "Status");

  /** Needs no leader, because a cluster without one may have to be restored. */
  static BackupList read(AgentClient agents, Optional<String> named) {
    var cluster = agents.cluster();
    var member =
        named
            .map(it -> RestoreTestClient.named(cluster, it))
            .or(() ->
                StepClient.withData(cluster).stream()
                    .filter(it -> !it.isUnreachable())
                    .max(Comparator.comparing(Member::leads)))
            .orElseThrow(() -> new CliFailure("no member with PostgreSQL is reachable"));
    var reply = agents.post(member.agent(), "/list-backups", Map.of(), TIMEOUT);
    if (reply.status() != StepClient.OK) {
      throw RestoreTestClient.refusal("list the backups", member, reply);
    }
    return new BackupList(StepClient.json(member, reply));
  }

  String text() {
    var lines = new ArrayList<String>();
    var rows = json.path("backups").valueStream().map(BackupList::row).toList();
    lines.add(
        new Table(COLUMNS, rows)
            .render(OutputFormat.PRETTY, " Stanza: %s ".formatted(json.path("stanza").asText())));
    for (var range : json.path("ranges")) {
      lines.add(
          " Restorable: %s to %s%s"
              .formatted(
                  range.path("from").asText(),
                  range
                      .path("until")
                      .asText("the end of WAL segment " + range.path("last_segment").asText()),
                  range.path("replaced").asBoolean() ? " (data that was replaced since)" : ""));
      range
          .optional("hole")
          .ifPresent(it ->
              lines.add(
                  " Hole: WAL segment %s is missing. The time from there to the next good backup cannot be restored."
                      .formatted(it.asText())));
    }
    if (json.path("ranges").isEmpty()) {
      lines.add(" No time can be restored. Run `matriarch backup`.");
    }
    json.path("errors").forEach(it -> lines.add(" Not listed: " + it.asText()));
    return String.join("\n", lines);
  }

  private static SequencedMap<String, JsonNode> row(JsonNode backup) {
    var cells =
        List.of(
            backup.path("label").asText(),
            backup.path("type").asText(),
            backup.path("repo").asText(),
            backup.path("finished_at").asText(),
            backup.path("timeline").asText(),
            backup.optional("bytes").map(it -> (it.asLong() >> 20) + " MB").orElse(""),
            backup.path("status").asText().replace('_', ' ').replace("wal", "WAL"));
    var row = new LinkedHashMap<String, JsonNode>();
    for (var i = 0; i < cells.size(); i++) {
      row.put(COLUMNS.get(i), TextNode.valueOf(cells.get(i)));
    }
    return row;
  }
}
