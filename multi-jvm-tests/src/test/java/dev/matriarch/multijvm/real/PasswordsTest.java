package dev.matriarch.multijvm.real;

import dev.matriarch.multijvm.cluster.TestCluster;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("operations")
class PasswordsTest {
  /** Terminates the sessions that used the old passwords, except the test's own. */
  private static final String END_SESSIONS =
      """
      SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
       WHERE pid <> pg_backend_pid() AND backend_type IN ('walsender', 'client backend')\
      """;

  private static final String STREAMS =
      "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND backend_start > '%s'";
  private static final String AGENTS =
      """
      SELECT count(*) FROM pg_stat_activity
       WHERE application_name = 'Patroni heartbeat' AND backend_start > '%s'\
      """;

  @Test
  void passwordsCanBeChangedWhileTheClusterRuns() throws Exception {
    try (var cluster = TestCluster.onLoopback("passwords", 2)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      try (var session = leader.connect();
          var statement = session.createStatement()) {
        statement.execute("ALTER ROLE replicator PASSWORD 'next''1'");
        statement.execute("ALTER ROLE postgres PASSWORD 'next:2'");
        for (var node : cluster.nodes()) {
          var mark = node.logMark();
          node.edit("password: stream", "password: \"next'1\"");
          node.edit("password: super", "password: 'next:2'");
          node.hangUp();
          cluster.await(
              "the new file of " + node,
              TestCluster.TIMEOUT,
              () ->
                  node.logSince(mark).stream().anyMatch(it -> it.contains("applying the changes")));
        }
        var since = value(statement, "SELECT clock_timestamp()");
        value(statement, END_SESSIONS);
        for (var question : new String[] {STREAMS, AGENTS}) {
          cluster.await(
              question,
              TestCluster.TIMEOUT,
              () -> !value(statement, question.formatted(since)).equals("0"));
        }
      }
    }
  }

  private static String value(Statement statement, String question) {
    try (var row = statement.executeQuery(question)) {
      row.next();
      return row.getString(1);
    } catch (SQLException e) {
      throw new IllegalStateException(question, e);
    }
  }
}
