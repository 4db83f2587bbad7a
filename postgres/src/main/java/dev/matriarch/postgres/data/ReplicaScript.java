package dev.matriarch.postgres.data;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.file.NewDataDir.Preparation;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Generation;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.BiFunction;

/**
 * Runs a custom replica creation method, which fills the empty data directory. Its result is
 * treated as an earlier copy of the leader's data.
 *
 * @param scope the cluster name
 * @param mark set before the script starts; it stays until the caller has seen PostgreSQL
 *     consistent
 * @param generation the cluster's data generation; a backup of another one is rejected
 */
public record ReplicaScript(
    ReplicaMethod.Script method,
    Optional<String> osUser,
    String scope,
    PostgresSettings settings,
    RebuildMark mark,
    Optional<Generation> generation) {

  /**
   * Runs the script. If it fails or is canceled, its files are removed.
   *
   * @param tls libpq options for its {@code --connstring}
   */
  public Outcome from(Endpoint leader, Map<String, String> tls, SourceWatch watch) {
    return run(
        connectionString(leader, tls),
        (directory, command) -> {
          var outcome =
              watch.during(
                  () -> directory.fillBy(() -> command.runToSuccess(SourceWatch.UNTIL_ENDED)));
          return outcome instanceof Outcome.Failed(var reason)
              ? new Outcome.Failed(watch.ended().orElse(reason))
              : outcome;
        });
  }

  /** As {@link #from}; the program gets an empty {@code --connstring}. */
  public Outcome withoutLeader() {
    var program = new LongProgram(method.name(), false);
    return run(
        "", (directory, command) -> directory.fillBy(() -> command.outcome(program.run(command))));
  }

  private Outcome run(String leader, BiFunction<NewDataDir, PgCommand, Outcome> runner) {
    try {
      return switch (NewDataDir.prepare(settings.dataDir(), osUser, settings.walDir())) {
        case Preparation.Refused(var reason) -> new Outcome.Failed(reason);
        case Preparation.Ready(var directory) -> fill(directory, leader, runner);
      };
    } catch (IOException e) {
      return new Outcome.Failed(
          "could not run %s for %s: %s".formatted(method.name(), settings.dataDir(), e));
    }
  }

  private Outcome fill(
      NewDataDir directory, String leader, BiFunction<NewDataDir, PgCommand, Outcome> runner)
      throws IOException {
    var succeeded = false;
    try {
      mark.set(RebuildMark.Work.CLONE, settings.dataDir());
      if (PgPass.write(settings) instanceof Outcome.Failed failed) {
        return failed;
      }
      var environment = Map.of("PGPASSFILE", settings.pgpass().toString());
      var command = new PgCommand(osUser, argv(leader), environment);
      if (runner.apply(directory, command) instanceof Outcome.Failed(var reason)) {
        return new Outcome.Failed(
            "%s: %s; its partial output was removed".formatted(method.name(), reason));
      }
      if (!Files.exists(settings.dataDir().resolve("PG_VERSION"))) {
        return new Outcome.Failed(
            "%s succeeded but left no data in %s".formatted(method.name(), settings.dataDir()));
      }
      if (generation.isPresent()
          && generation.get().id() != new GenerationFile(settings.dataDir()).read()) {
        return new Outcome.Failed(
            "%s restored a backup from before the cluster's data was replaced; its output was removed. Take a new backup."
                .formatted(method.name()));
      }
      if (new DataFlush(settings.dataDir()).run(SourceWatch.UNTIL_ENDED)
          instanceof Outcome.Failed failed) {
        return failed;
      }
      IncarnationFile.markAsCopy(settings.dataDir());
      succeeded = true;
      return new Outcome.Done("%s has populated %s".formatted(method.name(), settings.dataDir()));
    } finally {
      if (!succeeded) {
        directory.undo();
        mark.clear();
      }
    }
  }

  private String connectionString(Endpoint leader, Map<String, String> tls) {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    tls.forEach((keyword, value) -> query.add(keyword + "=" + encoded(value)));
    return "postgres://%s@%s/postgres%s"
        .formatted(encoded(settings.replication().username()), leader.format(), query);
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private List<String> argv(String leader) {
    var argv = new ArrayList<>(method.words());
    if (method.takesParameters()) {
      argv.add("--scope=" + scope);
      argv.add("--role=replica");
      argv.add("--datadir=" + settings.dataDir());
      argv.add("--connstring=" + leader);
      argv.addAll(method.parameters());
    }
    return argv;
  }
}
