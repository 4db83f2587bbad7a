package dev.matriarch.postgres.data;

import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.file.NewDataDir.Preparation;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

/**
 * Runs the custom bootstrap command, which fills the empty data directory of a new cluster. After a
 * failure its files are left in place.
 *
 * @param scope the cluster name
 */
public record BootstrapCommand(
    BootstrapMethod.Command method, OsUser user, String scope, Path dataDir) {

  public Outcome run() {
    try {
      var outcome =
          switch (NewDataDir.prepare(dataDir, user.switchTo())) {
            case Preparation.Refused(var reason) -> new Outcome.Failed(reason);
            case Preparation.Ready(var directory) -> directory.fillBy(this::runCommand);
          };
      return outcome instanceof Outcome.Done && !Files.exists(dataDir.resolve("PG_VERSION"))
          ? new Outcome.Failed("the command succeeded but left no data in " + dataDir)
          : outcome;
    } catch (IOException e) {
      return new Outcome.Failed("could not prepare %s: %s".formatted(dataDir, e));
    }
  }

  private Outcome runCommand() {
    var argv = new ArrayList<>(method.words());
    if (method.takesParameters()) {
      argv.add("--scope=" + scope);
      argv.add("--datadir=" + dataDir);
      argv.addAll(method.parameters());
    }
    var command = new PgCommand(user.switchTo(), argv, user.environment());
    return switch (new LongProgram(method.name(), true).run(command)) {
      case PgCommand.Result.Exited(var code, _, _) when code == 0 ->
          new Outcome.Done("%s has populated %s".formatted(method.name(), dataDir));
      case PgCommand.Result.Exited(var code, _, var said) ->
          new Outcome.Failed("the command exited with status %d: %s".formatted(code, said));
      case PgCommand.Result.TimedOut(var after, _) ->
          new Outcome.Failed("the command timed out after " + after);
      case PgCommand.Result.NotRun(var reason) -> new Outcome.Failed(reason);
    };
  }
}
