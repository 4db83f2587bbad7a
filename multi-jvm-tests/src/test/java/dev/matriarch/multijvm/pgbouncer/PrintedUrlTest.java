package dev.matriarch.multijvm.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** pgjdbc with the URL that {@code dsn} prints, through the oldest supported PgBouncer. */
@Tag("clients")
class PrintedUrlTest {
  private static final int ROWS = 10;

  @Test
  void eachRowGoesIntoItsTable() throws SQLException {
    try (var cluster = TestCluster.inQuorumMode("printed-url", 1)) {
      var poolers = PgBouncers.configure(cluster, Unpacked.path("pgbouncer", "1.18").toString());
      cluster.startAll();
      var node = cluster.awaitHealthy();
      poolers.startAll();
      var port = "--pgbouncer=" + poolers.place(node).postgresPort();
      var url =
          node.operate("dsn", "--for=jdbc", "--route=host-list", "--dbname=postgres", port)
              .lines()
              .filter(it -> it.startsWith("jdbc:"))
              .findFirst()
              .orElseThrow();

      insertInTurn(node, poolers, url, false);
      // Applications still have the URL of 0.5.0. The driver repeats only single statements.
      insertInTurn(node, poolers, url.replace("&prepareThreshold=0", ""), true);

      assertThat(node.terminal("doctor").run())
          .contains("cannot keep named prepared", "\"server_reset_query_always = 1\"");
    }
  }

  private static void insertInTurn(JvmNode node, PgBouncers poolers, String url, boolean autoCommit)
      throws SQLException {
    node.execute("CREATE TABLE credits (meant text); CREATE TABLE debits (meant text)");
    try (var credits = DriverManager.getConnection(url, "postgres", NodeFile.PASSWORD);
        var debits = DriverManager.getConnection(url, "postgres", NodeFile.PASSWORD)) {
      credits.setAutoCommit(autoCommit);
      debits.setAutoCommit(autoCommit);
      for (var round = 0; round < 2; round++) {
        insert(credits, "credits");
        // The clients name their statements on different server connections.
        if (round == 0) {
          poolers.console(node, "RECONNECT");
        }
        insert(debits, "debits");
      }
    }
    assertThat(
            node.query(
                """
                SELECT format('%s in %s: %s', meant, tableoid::regclass, count(*))
                FROM (SELECT tableoid, * FROM credits UNION ALL SELECT tableoid, * FROM debits) r
                GROUP BY meant, tableoid
                """))
        .containsExactlyInAnyOrder(
            "credits in credits: " + 2 * ROWS, "debits in debits: " + 2 * ROWS);
    node.execute("DROP TABLE credits, debits");
  }

  private static void insert(Connection connection, String table) throws SQLException {
    for (var row = 0; row < ROWS; row++) {
      try (var insert = connection.prepareStatement("INSERT INTO " + table + " VALUES (?)")) {
        insert.setString(1, table);
        insert.executeUpdate();
      }
      if (!connection.getAutoCommit()) {
        connection.commit();
      }
    }
  }
}
