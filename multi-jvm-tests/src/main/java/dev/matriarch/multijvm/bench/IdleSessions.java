package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Sessions that do nothing, but that PostgreSQL must end before it stops. */
final class IdleSessions implements AutoCloseable {
  private final List<Connection> sessions = new ArrayList<>();

  void open(JvmNode node, int count) {
    try {
      while (sessions.size() < count) {
        sessions.add(node.connect());
      }
    } catch (SQLException e) {
      throw new IllegalStateException(
          "could not open idle session %d: %s".formatted(sessions.size() + 1, e.getMessage()), e);
    }
  }

  @Override
  public void close() {
    for (var session : sessions) {
      try {
        session.close();
      } catch (SQLException _) {
        // The fault has ended it.
      }
    }
  }
}
