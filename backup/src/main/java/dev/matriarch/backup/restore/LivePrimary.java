package dev.matriarch.backup.restore;

import dev.matriarch.backup.dump.ConnectionUri;
import dev.matriarch.backup.dump.LiveCatalog;
import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.postgres.LibpqLogin;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.NodeView;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a dump will be loaded.
 *
 * @param uri with which PostgreSQL's user on this host reaches the primary as the superuser
 * @param catalog empty if no server could be queried
 * @param warning says what the operator must do first
 */
record LivePrimary(ConnectionUri uri, Optional<LiveCatalog> catalog, Optional<String> warning) {
  private static final Logger LOG = LoggerFactory.getLogger(LivePrimary.class);

  /** Tries the login that the load command will use. Blocks. */
  static LivePrimary find(PostgresHost host, NodeView view, String database) {
    var superuser = EffectiveLogins.superuser(host.agent(), view.settings());
    var leader = view.leader().flatMap(view::statusIfReachable).flatMap(it -> it.postgres());
    var others = view.members().values().stream().flatMap(it -> it.postgres().stream());
    var own = host.settings().connectAddress();
    var servers =
        Stream.of(leader.stream(), Stream.of(own), others).flatMap(it -> it).distinct().toList();
    var _ = PgPass.restore(host.settings()); // the login may need no password
    var options = new TreeMap<>(new LibpqLogin(host).unlocked(superuser).tls());
    options.put("passfile", host.settings().pgpass().toString());
    var uri = ConnectionUri.toPrimaryAmong(servers, superuser.username(), options);
    try {
      var catalog = LiveCatalog.read(PgConnection.to(servers.getFirst(), superuser), database);
      return new LivePrimary(uri, Optional.of(catalog), Optional.empty());
    } catch (SQLException e) {
      return refused(host, database, uri, servers.getFirst(), e);
    }
  }

  private static LivePrimary refused(
      PostgresHost host, String database, ConnectionUri uri, Endpoint server, SQLException cause) {
    var catalog = localCatalog(host, database);
    var failure =
        "The superuser could not log in to %s from this member (%s)."
            .formatted(server, cause.getMessage());
    var socket = socket(host);
    if (PgConnection.isRefusal(cause) && socket.isPresent()) {
      var advice =
          " The command therefore uses the local socket: run it on the leader, after copying the"
              + " file there if necessary.";
      return new LivePrimary(socket.get(), catalog, Optional.of(failure + advice));
    }
    return new LivePrimary(uri, catalog, Optional.of(failure + " Check `matriarch list` first."));
  }

  private static Optional<LiveCatalog> localCatalog(PostgresHost host, String database) {
    try {
      return Optional.of(LiveCatalog.read(host.local(), database));
    } catch (SQLException e) {
      LOG.info("could not read the catalog of the local server: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private static Optional<ConnectionUri> socket(PostgresHost host) {
    var settings = host.settings();
    return PidFile.read(host.dataDir())
        .flatMap(PidFile::socketDir)
        .map(it ->
            ConnectionUri.toSocket(
                host.dataDir().resolve(it),
                settings.port(),
                settings.superuser().username(),
                Map.of("passfile", settings.pgpass().toString())));
  }
}
