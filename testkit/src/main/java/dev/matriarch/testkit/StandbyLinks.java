package dev.matriarch.testkit;

import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps connections to standbys, because a login takes CPU time from the cluster under test. */
final class StandbyLinks implements AutoCloseable {
  private final Map<Target, Target.Link> kept = new ConcurrentHashMap<>();

  /** The kept connection to the target, or a new one. */
  Target.Link take(Target target) throws SQLException {
    var link = kept.remove(target);
    return link != null ? link : target.connect();
  }

  void keep(Target target, Target.Link link) {
    kept.put(target, link);
  }

  @Override
  public void close() {
    kept.values().forEach(Target.Link::abort);
  }
}
