package dev.matriarch.postgres.connection;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;

/**
 * Makes the JDBC driver connect through a Unix socket. The driver instantiates this class by name.
 */
public final class UnixSocketFactory extends InterruptibleSockets {
  private final Path socket;

  /**
   * @param socket the path
   */
  public UnixSocketFactory(String socket) {
    this.socket = Path.of(socket);
  }

  @Override
  public Socket createSocket() throws IOException {
    return UnixSocket.connect(socket);
  }
}
