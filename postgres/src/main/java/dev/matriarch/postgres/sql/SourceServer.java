package dev.matriarch.postgres.sql;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;

/**
 * The server of a source cluster that a standby leader would stream from.
 *
 * @param end of its WAL
 * @param isPrimary whether it accepts writes
 */
public record SourceServer(
    Endpoint endpoint, String systemIdentifier, Position end, boolean isPrimary) {
  /** The result of asking the source's hosts. */
  public sealed interface Search {
    /** The primary or, without one, the standby with the most WAL. */
    record Found(SourceServer server) implements Search {}

    record Unreachable(String why) implements Search {}

    /** A host has the data of another cluster. */
    record Foreign(String why) implements Search {}
  }

  /**
   * Asks the hosts in order, until one is a primary.
   *
   * @param systemIdentifier of this cluster; empty before its bootstrap
   */
  public static Search find(
      StandbyCluster source, Credentials replication, Optional<String> systemIdentifier) {
    var standbys = new ArrayList<SourceServer>();
    var failures = new ArrayList<String>();
    for (var host : source.hosts()) {
      try {
        var server = ask(host, replication);
        if (systemIdentifier.filter(it -> !it.equals(server.systemIdentifier)).isPresent()) {
          return new Search.Foreign(
              "the server at %s belongs to another cluster (system identifier %s, expected %s)"
                  .formatted(host, server.systemIdentifier, systemIdentifier.get()));
        }
        if (server.isPrimary) {
          return new Search.Found(server);
        }
        standbys.add(server);
      } catch (SQLException e) {
        failures.add("%s: %s".formatted(host, e.getMessage()).replaceFirst("\\.$", ""));
      }
    }
    return standbys.stream()
        .max(Comparator.comparing(SourceServer::end))
        .<Search>map(Search.Found::new)
        .orElseGet(
            () -> new Search.Unreachable("could not connect to " + String.join("; ", failures)));
  }

  /** Asks one server, which may also be a member's. */
  public static SourceServer ask(Endpoint host, Credentials replication) throws SQLException {
    var target = PgConnection.to(host, replication);
    try (var connection =
            target.openReplication(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT);
        var statement = connection.createStatement();
        var row = statement.executeQuery("SHOW transaction_read_only")) {
      row.next();
      var isPrimary = row.getString(1).equals("off");
      var identity = ReplicationProtocol.identifySystem(connection);
      return new SourceServer(host, identity.systemIdentifier(), identity.position(), isPrimary);
    }
  }
}
