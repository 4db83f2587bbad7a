package dev.matriarch.postgres.sql;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The server of a source cluster that a standby leader would stream from.
 *
 * @param end of its WAL
 * @param isPrimary whether it accepts writes, if only from sessions that turn {@code
 *     default_transaction_read_only} off
 */
public record SourceServer(
    Endpoint endpoint, String systemIdentifier, Position end, boolean isPrimary) {
  /** The result of asking the source's hosts. */
  public sealed interface Search {
    /**
     * A primary or, if none has answered, the standby with the most WAL.
     *
     * @param failures the hosts that were asked in vain, each with the reason. Any of them may be a
     *     primary, or have more WAL
     */
    record Found(SourceServer server, List<String> failures) implements Search {}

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
    return search(source, replication, systemIdentifier, false);
  }

  /** Like {@link #find}, but also asks the hosts that follow a primary in the list. */
  public static Search findAmongAll(
      StandbyCluster source, Credentials replication, Optional<String> systemIdentifier) {
    return search(source, replication, systemIdentifier, true);
  }

  private static Search search(
      StandbyCluster source,
      Credentials replication,
      Optional<String> systemIdentifier,
      boolean asksAll) {
    var servers = new ArrayList<SourceServer>();
    var failures = new ArrayList<String>();
    for (var host : source.hosts()) {
      try {
        var server = ask(host, replication);
        if (systemIdentifier.filter(it -> !it.equals(server.systemIdentifier)).isPresent()) {
          return new Search.Foreign(
              "the server at %s belongs to another cluster (system identifier %s, expected %s)"
                  .formatted(host, server.systemIdentifier, systemIdentifier.get()));
        }
        servers.add(server);
        if (server.isPrimary && !asksAll) {
          break;
        }
      } catch (SQLException e) {
        failures.add("%s: %s".formatted(host, e.getMessage()).replaceFirst("\\.$", ""));
      }
    }
    return servers.stream()
        .max(Comparator.comparing(SourceServer::isPrimary).thenComparing(SourceServer::end))
        .<Search>map(it -> new Search.Found(it, List.copyOf(failures)))
        .orElseGet(
            () -> new Search.Unreachable("could not connect to " + String.join("; ", failures)));
  }

  /** Asks one server, which may also be a member's. */
  public static SourceServer ask(Endpoint host, Credentials replication) throws SQLException {
    // The login turns default_transaction_read_only off, so only a standby is read-only.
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
