package dev.matriarch.app.table;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.BackupStatus;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.ConditionReport;
import dev.matriarch.protocol.status.text.DisplayText;
import dev.matriarch.replacement.ResponseJson;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rows of {@code list} and {@code topology}: columns, names and rounding of patronictl. */
public final class MemberListing {
  private static final int POSTGRESQL_PORT = 5432;
  private static final int REASON_LENGTH_MAX = 50;
  private static final double MEGABYTE = 1024.0 * 1024;
  private static final String OLD_LAG = "Lag in MB";
  private static final List<String> OPTIONAL =
      List.of("Pending restart", "Pending restart reason", "Scheduled restart", "Tags");

  private final ClusterReport cluster;
  private final OutputFormat format;
  private final boolean portsShown;

  private MemberListing(ClusterReport cluster, OutputFormat format) {
    this.cluster = cluster;
    this.format = format;
    this.portsShown = portsAreShown(cluster.members());
  }

  /** Members in the order of their names. */
  public static Table list(ClusterReport cluster, boolean extended, OutputFormat format) {
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    var listing = new MemberListing(cluster, format);
    for (var member : cluster.members()) {
      rows.add(listing.row(member, member.name()));
    }
    return listing.rows(rows, extended);
  }

  /**
   * As {@link #list}, and with what the table has in its {@link #footer}. Each row has the
   * conditions of its member and of the whole cluster; the leader's has the forecast and the
   * backup.
   */
  public static Table withFooter(ClusterReport cluster, boolean extended, OutputFormat format) {
    var table = list(cluster, extended, format);
    for (var index = 0; index < table.rows().size(); index++) {
      var member = cluster.members().get(index);
      var row = table.rows().get(index);
      var conditions =
          cluster
              .conditions()
              .map(all ->
                  all.stream()
                      .filter(it -> it.member().stream().allMatch(member.name()::equals))
                      .toList());
      copy(conditions, row, "Conditions");
      if (member.leads()) {
        copy(cluster.ifLeaderLost(), row, "Forecast");
        copy(member.backup(), row, "Backup");
      }
    }
    var columns = new ArrayList<>(table.columns());
    columns.addAll(List.of("Conditions", "Forecast", "Backup"));
    return new Table(columns, table.rows());
  }

  /** As {@link #list}, and with the key by which Patroni up to 4.0 reports the lag. */
  public static Table withOldLag(ClusterReport cluster, boolean extended, OutputFormat format) {
    var table = list(cluster, extended, format);
    for (var index = 0; index < table.rows().size(); index++) {
      var member = cluster.members().get(index);
      copy(member.lag(), table.rows().get(index), OLD_LAG); // "unknown" stays a text
      lag(member.lag(), table.rows().get(index), OLD_LAG);
    }
    return new Table(
        Stream.concat(table.columns().stream(), Stream.of(OLD_LAG)).toList(), table.rows());
  }

  /** As {@code list} does, for an operator who is about to change something. */
  public static void print(ClusterReport cluster, PrintWriter out) {
    print(cluster, Dialect.MATRIARCH, out);
  }

  public static void print(ClusterReport cluster, Dialect dialect, PrintWriter out) {
    out.println(
        list(cluster, false, OutputFormat.PRETTY).render(OutputFormat.PRETTY, title(cluster)));
    footer(cluster, dialect).forEach(out::println);
  }

  /**
   * For the moment after a planned change of the leader, or a rolling restart. The conditions and
   * the failover forecast are left out: they would be about standbys that are still connecting to
   * the leader.
   */
  public static void printAfterPromotion(ClusterReport cluster, PrintWriter out) {
    print(cluster, Dialect.PATRONICTL, out);
  }

  /** Members below the ones that they replicate from. */
  public static Table topology(ClusterReport cluster) {
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    var listing = new MemberListing(cluster, OutputFormat.PRETTY);
    for (var placed : Topology.of(cluster.members())) {
      var prefix = placed.depth() == 0 ? "" : "  ".repeat(placed.depth() - 1) + "+ ";
      rows.add(listing.row(placed.member(), prefix + placed.member().name()));
    }
    return listing.rows(rows, false);
  }

  private static boolean portsAreShown(List<Member> members) {
    var hosts = new HashSet<String>();
    for (var member : members) {
      var host = member.host().orElse("");
      var port = member.port().orElse(POSTGRESQL_PORT);
      if (port != POSTGRESQL_PORT || (!host.isEmpty() && !hosts.add(host))) {
        return true;
      }
    }
    return false;
  }

  private Table rows(List<SequencedMap<String, JsonNode>> rows, boolean extended) {
    var columns =
        new ArrayList<>(
            List.of(
                "Cluster",
                "Member",
                "Host",
                "Role",
                "State",
                "TL",
                "Receive LSN",
                "Receive Lag",
                "Replay LSN",
                "Replay Lag"));
    if (rows.stream().anyMatch(row -> row.containsKey("Site"))) {
      columns.add(columns.indexOf("Role"), "Site");
    }
    OPTIONAL.stream()
        .filter(column -> extended || rows.stream().anyMatch(row -> row.containsKey(column)))
        .forEach(columns::add);
    return new Table(columns, rows);
  }

  private SequencedMap<String, JsonNode> row(Member member, String name) {
    var row = new LinkedHashMap<String, JsonNode>();
    row.put("Cluster", TextNode.valueOf(cluster.scope()));
    row.put("Member", TextNode.valueOf(name));
    row.put("Host", TextNode.valueOf(host(member)));
    copy(member.site(), row, "Site");
    if (member.isWitness() && member.state().equals("stopped") && format == OutputFormat.PRETTY) {
      row.put("Role", TextNode.valueOf("Witness"));
      row.put("State", TextNode.valueOf("running"));
      copy(Optional.of(member.tags()).filter(it -> !it.isEmpty()), row, "Tags");
      return row;
    }
    row.put("Role", TextNode.valueOf(titled(member.role())));
    row.put(
        "State",
        TextNode.valueOf(
            format == OutputFormat.PRETTY
                ? DisplayText.memberState(member.state())
                : member.state()));
    copy(member.timeline(), row, "TL");
    copy(member.receiveLsn(), row, "Receive LSN");
    lag(member.receiveLag(), row, "Receive Lag");
    copy(member.replayLsn(), row, "Replay LSN");
    lag(member.replayLag(), row, "Replay Lag");
    if (member.pendingRestart()) {
      row.put("Pending restart", TextNode.valueOf("*"));
    }
    pendingReason(member, row);
    scheduledRestart(member, row);
    copy(Optional.of(member.tags()).filter(it -> !it.isEmpty()), row, "Tags");
    return row;
  }

  private String host(Member member) {
    return member
        .postgres()
        .filter(_ -> portsShown)
        .map(Endpoint::format)
        .or(member::host)
        .orElse("");
  }

  /** {@code sync_standby} is shown as {@code Sync Standby}. */
  private static String titled(String role) {
    return List.of(role.split("_", -1)).stream()
        .filter(word -> !word.isEmpty())
        .map(word -> word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1))
        .collect(Collectors.joining(" "));
  }

  private static void copy(Optional<?> value, SequencedMap<String, JsonNode> row, String column) {
    value.ifPresent(it -> row.put(column, ResponseJson.tree(it)));
  }

  private static void lag(Optional<Object> lag, SequencedMap<String, JsonNode> row, String column) {
    if (lag.orElse("") instanceof Number bytes) {
      row.put(column, IntNode.valueOf((int) Math.rint(bytes.doubleValue() / MEGABYTE)));
    }
  }

  private void pendingReason(Member member, SequencedMap<String, JsonNode> row) {
    var hidesLong = format == OutputFormat.PRETTY;
    var reasons =
        member.pendingRestartReason().entrySet().stream()
            .map(entry -> {
              var change = entry.getValue();
              var whole =
                  "%s: %s->%s".formatted(entry.getKey(), change.oldValue(), change.newValue());
              return hidesLong && whole.length() > REASON_LENGTH_MAX
                  ? entry.getKey() + ": [too long, see the JSON format]"
                  : whole;
            })
            .collect(Collectors.joining(format == OutputFormat.TSV ? ", " : "\n"));
    if (!reasons.isEmpty()) {
      row.put("Pending restart reason", TextNode.valueOf(reasons));
    }
  }

  private static void scheduledRestart(Member member, SequencedMap<String, JsonNode> row) {
    var restart = member.scheduledRestart().orElse(Map.of());
    if (!restart.isEmpty()) {
      var below = Objects.toString(restart.get("postgres_version"), "");
      row.put(
          "Scheduled restart",
          TextNode.valueOf(
              restart.getOrDefault("schedule", "")
                  + (below.isEmpty() ? "" : " if version < " + below)));
    }
  }

  /** The lines below the table; empty if there is nothing to report. */
  public static List<String> footer(ClusterReport cluster, Dialect dialect) {
    var lines = new ArrayList<String>();
    if (cluster.pause()) {
      lines.add(" Maintenance mode: on");
    }
    cluster
        .scheduledSwitchover()
        .ifPresent(planned -> {
          lines.add(" Switchover scheduled at: " + planned.at());
          planned.from().ifPresent(from -> lines.add("%24s: %s".formatted("from", from)));
          planned.to().ifPresent(to -> lines.add("%24s: %s".formatted("to", to)));
        });
    // Scripts read the last line, and search the output for names of members.
    if (!dialect.isPatroni()) {
      lines.addAll(ConditionLines.of(cluster, dialect));
      var backup = cluster.leader().flatMap(Member::backup);
      backup.flatMap(BackupStatus::recovered).ifPresent(it -> lines.add(" " + it));
      backup.flatMap(BackupStatus::text).ifPresent(it -> lines.add(" " + it));
      var shown =
          cluster.conditions().orElse(List.of()).stream().map(ConditionReport::text).toList();
      cluster
          .ifLeaderLost()
          .map(ClusterReport.Forecast::text)
          .filter(it -> !shown.contains(it) && cluster.stoppedLeader().isEmpty())
          .ifPresent(it -> lines.add(" " + it));
    }
    return lines;
  }

  public static String title(ClusterReport cluster) {
    return " Cluster: %s (%s) "
        .formatted(cluster.scope(), cluster.systemIdentifier().orElse("uninitialized"));
  }
}
