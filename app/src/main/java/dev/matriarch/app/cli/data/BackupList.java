package dev.matriarch.app.cli.data;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.app.table.Table;
import dev.matriarch.protocol.response.BackupCatalog;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** {@code backup --list}: the answer to {@code POST /list-backups}. */
record BackupList(BackupCatalog catalog) {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final List<String> COLUMNS =
      List.of("Backup", "Type", "Repo", "Finished", "TL", "Size", "Status");

  /** Prefers the leader but needs none, because a cluster without one may have to be restored. */
  static Member reader(ClusterReport cluster) {
    return StepClient.withData(cluster).stream()
        .filter(it -> !it.isUnreachable())
        .max(Comparator.comparing(Member::leads))
        .orElseThrow(() -> new CliFailure("no member with PostgreSQL is reachable"));
  }

  static BackupList read(AgentClient agents, Optional<String> named) {
    var cluster = agents.cluster();
    var member =
        named.map(it -> RestoreTestClient.named(cluster, it)).orElseGet(() -> reader(cluster));
    var reply = agents.post(AgentClient.addressOf(member), "/list-backups", Map.of(), TIMEOUT);
    if (reply.status() != StepClient.OK) {
      throw RestoreTestClient.refusal("list the backups", member, reply);
    }
    return new BackupList(reply.as(BackupCatalog.class));
  }

  String text() {
    var lines = new ArrayList<String>();
    var rows = catalog.backups().stream().map(BackupList::row).toList();
    lines.add(
        new Table(COLUMNS, rows)
            .render(OutputFormat.PRETTY, " Stanza: %s ".formatted(catalog.stanza())));
    for (var range : catalog.ranges()) {
      lines.add(
          " Restorable: %s to %s%s"
              .formatted(
                  range.from(),
                  range.until().orElse("the end of WAL segment " + range.lastSegment()),
                  range.replaced() ? " (data that was replaced since)" : ""));
      range
          .hole()
          .ifPresent(it ->
              lines.add(
                  " Hole: WAL segment %s is missing. The time from there to the next good backup cannot be restored."
                      .formatted(it)));
    }
    if (catalog.ranges().isEmpty()) {
      lines.add(" No time can be restored. Run `matriarch backup`.");
    }
    if (catalog.backups().stream()
        .anyMatch(it -> it.status().equals("other_data") && it.finishedAt().isPresent())) {
      lines.add(
          " Other data, as from before a major upgrade, is recovered as a new cluster: matriarch"
              + " init --from-backup --to TIME");
    }
    catalog.errors().forEach(it -> lines.add(" Not listed: " + it));
    return String.join("\n", lines);
  }

  private static SequencedMap<String, JsonNode> row(BackupCatalog.Backup backup) {
    var cells =
        List.of(
            backup.label(),
            backup.type().orElse(""),
            backup.repo().map(String::valueOf).orElse(""),
            backup.finishedAt().orElse(""),
            backup.timeline().map(String::valueOf).orElse(""),
            backup.bytes().map(it -> (it >> 20) + " MB").orElse(""),
            backup.status().replace('_', ' ').replace("wal", "WAL"));
    var row = new LinkedHashMap<String, JsonNode>();
    for (var i = 0; i < cells.size(); i++) {
      row.put(COLUMNS.get(i), TextNode.valueOf(cells.get(i)));
    }
    return row;
  }
}
