package dev.matriarch.app.agent.log;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Keeps the logger names of released versions working in {@code log.loggers}. */
final class MovedLoggers {
  private record Move(String from, String to) {
    Move {
      from = "dev.matriarch." + from;
      to = "dev.matriarch." + to;
    }

    /** The moved logger that the configured name used to affect, and no longer does by itself. */
    Optional<String> successorOf(String name) {
      if (isWithin(name, from)) {
        return Optional.of(to + name.substring(from.length()));
      }
      return Optional.of(to).filter(_ -> isWithin(from, name) && !isWithin(to, name));
    }
  }

  private static final List<Move> MOVES =
      List.of(
          new Move("deploy", "app"),
          new Move("actors.postgres", "postgres"),
          new Move("actors.postgres.Probe", "actors.server.Probe"),
          new Move("actors.EtcdElection", "actors.etcd.EtcdElection"),
          new Move("actors.EtcdMigration", "actors.etcd.EtcdMigration"),
          new Move("actors.FailoverKeyRequests", "actors.etcd.FailoverKeyRequests"),
          new Move("actors.SettingsWork", "actors.request.SettingsWork"),
          new Move("actors.restore.RestoreJob", "actors.replacement.StepRunner"),
          new Move("actors.Schedules", "actors.schedule.Schedules"));

  private MovedLoggers() {}

  /** Adds the current names. A level that is configured under a current name takes precedence. */
  static Map<String, String> resolve(Map<String, String> levels) {
    var all = new HashMap<String, String>();
    // In sorted order a logger follows its ancestors, and overrides them.
    new TreeMap<>(levels)
        .forEach((name, level) ->
            MOVES.forEach(move -> move.successorOf(name).ifPresent(it -> all.put(it, level))));
    all.putAll(levels);
    return all;
  }

  private static boolean isWithin(String name, String ancestor) {
    return (name + ".").startsWith(ancestor + ".");
  }
}
