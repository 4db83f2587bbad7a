package dev.matriarch.app.demo;

import dev.matriarch.app.demo.DemoCluster.DemoNode;
import dev.matriarch.app.demo.DemoCluster.Route;
import dev.matriarch.app.table.TextTable;
import dev.matriarch.app.table.TextTable.Align;
import dev.matriarch.app.table.TextTable.Column;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.status.text.DisplayText;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/** The text of the demo's screen: the members now, and what to try. Fits 80 columns, 24 lines. */
final class DemoScreen {
  private static final List<Column> COLUMNS =
      List.of(
          new Column("Member", Align.LEFT),
          new Column("Role", Align.LEFT),
          new Column("State", Align.LEFT),
          new Column("TL", Align.RIGHT),
          new Column("Lag", Align.RIGHT),
          new Column("PostgreSQL", Align.RIGHT),
          new Column("REST", Align.RIGHT));

  private DemoScreen() {}

  /**
   * @param report absent while no agent answers
   */
  static String render(DemoCluster cluster, Optional<ClusterReport> report) {
    var title = report.map(it -> " Matriarch demo: " + it.scope() + " ").orElse(" Matriarch demo ");
    var rows =
        cluster.nodes().stream()
            .map(node -> row(node, report.flatMap(it -> member(it, node))))
            .toList();
    return new TextTable(title, COLUMNS, rows).render() + "\n" + advice(cluster, report);
  }

  private static Optional<Member> member(ClusterReport report, DemoNode node) {
    return report.members().stream()
        .filter(member -> member.name().equals(node.name()))
        .findFirst();
  }

  private static List<String> row(DemoNode node, Optional<Member> member) {
    return List.of(
        node.name(),
        member.map(Member::role).orElse(""),
        member.map(it -> DisplayText.memberState(it.state())).orElse("unreachable"),
        member.flatMap(Member::timeline).map(String::valueOf).orElse(""),
        member.map(DemoScreen::lag).orElse(""),
        Integer.toString(node.postgresPort()),
        Integer.toString(node.restPort()));
  }

  private static String lag(Member member) {
    return member.lag().map(it -> it instanceof Number ? it + " B" : it.toString()).orElse("");
  }

  /** The suggested commands, with the name of the current leader filled in. */
  private static String advice(DemoCluster cluster, Optional<ClusterReport> report) {
    var leader =
        report
            .flatMap(it -> it.members().stream().filter(Member::leads).findFirst())
            .map(Member::name)
            .orElse(cluster.nodes().getFirst().name());
    var directory = cluster.directory();
    var page = page(cluster, report);
    return """
    Web UI: %s
    %s
      %s
    Try this in another terminal:
      cd %s
      %-16s # a session on the primary; the passwords are in ./pgpass
      %-16s # kill -9 all processes of the leader
      %-16s # start it again
      %-16s # monitor and control the cluster in the terminal
      %-16s # 30 s of load with that string
      ./matriarch switchover --force   # %s
    Ctrl-C stops everything; the data and the logs are kept.\
    """
        .formatted(
            page,
            describe(cluster.route()),
            cluster.dsn(),
            directory,
            "./psql",
            "./crash " + leader,
            "./start " + leader,
            "./matriarch top",
            "./pgbench &",
            cluster.route() instanceof Route.Pooled
                ? "no transaction of pgbench fails"
                : "ends open sessions; new ones wait");
  }

  private static String describe(Route route) {
    return switch (route) {
      case Route.Pooled(var direct, var read) ->
          "pgbench uses PgBouncer (other applications: port %d, reads: %d):"
              .formatted(direct, read);
      case Route.Direct(var read) ->
          "Applications connect through HAProxy (reads: port %d):".formatted(read);
      case Route.HostList() -> "HAProxy is not installed. Applications use a list of the members:";
    };
  }

  /** The web UI of a reachable member. If that member fails, the page switches to another one. */
  private static URI page(DemoCluster cluster, Optional<ClusterReport> report) {
    return cluster.nodes().stream()
        .filter(
            it -> report.flatMap(all -> member(all, it)).filter(Member::isUnreachable).isEmpty())
        .findFirst()
        .orElse(cluster.nodes().getFirst())
        .rest()
        .resolve("/ui");
  }
}
