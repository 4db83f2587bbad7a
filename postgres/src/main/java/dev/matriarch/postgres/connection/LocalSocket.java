package dev.matriarch.postgres.connection;

import dev.matriarch.postgres.file.PidFile;
import java.net.SocketException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/**
 * Connects to a local server through its Unix socket, where the superuser often needs no password.
 */
final class LocalSocket {
  private LocalSocket() {}

  /**
   * Connects to the server in {@code dataDir}; empty if it has no visible socket.
   *
   * @param properties the driver's properties, as for TCP
   */
  static Optional<Connection> connect(Path dataDir, String database, Properties properties)
      throws SQLException {
    var socket = PidFile.read(dataDir).flatMap(it -> path(it, dataDir)).filter(Files::exists);
    return socket.isEmpty() ? Optional.empty() : connectTo(socket.get(), database, properties);
  }

  static Optional<Connection> connectTo(Path socket, String database, Properties properties)
      throws SQLException {
    var local = (Properties) properties.clone();
    PGProperty.SOCKET_FACTORY.set(local, UnixSocketFactory.class.getName());
    PGProperty.SOCKET_FACTORY_ARG.set(local, socket.toString());
    PGProperty.SSL_MODE.set(local, "disable");
    var url = "jdbc:postgresql://localhost/" + URLEncoder.encode(database, StandardCharsets.UTF_8);
    return Optional.ofNullable(new Driver().connect(url, local));
  }

  private static Optional<Path> path(PidFile file, Path dataDir) {
    return file.socketDir()
        .flatMap(directory ->
            file.port().map(port -> dataDir.resolve(directory).resolve(".s.PGSQL." + port)));
  }

  /** Whether authentication failed, a password was missing, or the socket did not connect. */
  static boolean isTurnedAway(SQLException failure) {
    var state = Optional.ofNullable(failure.getSQLState()).orElse("");
    return state.startsWith("28")
        || state.equals("08004")
        || failure.getCause() instanceof SocketException;
  }
}
