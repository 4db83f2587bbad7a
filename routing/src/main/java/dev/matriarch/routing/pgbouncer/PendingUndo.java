package dev.matriarch.routing.pgbouncer;

import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.pooler.PoolerRules;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The console commands that take back a temporary change of one PgBouncer. They are recorded before
 * the change, so that a script runs them if the agent dies. For one thread.
 */
final class PendingUndo {
  /** The command line of the console, for the script. */
  interface Psql {
    List<String> command() throws IOException;
  }

  private static final long NO_HOLD = 0;

  private final HoldFile file;
  private final Psql psql;

  /** Also in the file, but the script may have removed that before a late PAUSE. */
  private List<String> commands = List.of();

  private long hold = NO_HOLD;

  PendingUndo(HoldFile file, Psql psql) {
    this.file = file;
    this.psql = psql;
  }

  /** The command that gives a numeric setting its current value back. */
  static String restoring(Console console, String key) throws IOException {
    return "SET %s = '%s'".formatted(key, console.setting(key));
  }

  /** Adopts what an earlier agent has left. */
  Optional<HoldFile.Content> takeOver() {
    var found = file.read();
    commands = found.map(HoldFile.Content::commands).orElse(List.of());
    hold = found.map(HoldFile.Content::hold).orElse(NO_HOLD);
    return found;
  }

  boolean isEmpty() {
    return commands.isEmpty();
  }

  /** Between two actions, commands that belong to no hold are left from an interrupted one. */
  boolean isLeftOver() {
    return !isEmpty() && hold == NO_HOLD;
  }

  void record(HoldFile.Content content) throws IOException {
    file.write(content, psql.command());
    hold = content.hold();
    commands = content.commands();
  }

  /** For a change that belongs to no hold. */
  void record(List<String> undo) throws IOException {
    record(new HoldFile.Content(NO_HOLD, HostClock.now().plus(PoolerRules.PAUSE_MAX), undo));
  }

  void omit(String command) {
    commands = commands.stream().filter(it -> !it.equals(command)).toList();
  }

  void run(Console console) throws IOException {
    for (var command : commands) {
      var _ = console.ask(command); // "not paused" is as good
    }
  }

  void forget() throws IOException {
    commands = List.of();
    file.remove();
  }
}
