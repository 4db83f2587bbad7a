package dev.matriarch.postgres.data;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.data.ProgramOptions.Option;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.file.NewDataDir.Preparation;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the data directory of another member into an empty or absent one by pg_basebackup.
 *
 * @param server the version of the programs, which is that of the source
 * @param agentDir the agent's own directory, for the file with the password
 * @param mark set before the copy begins; it stays until the caller has seen PostgreSQL consistent
 * @param options of pg_basebackup as {@code postgresql.basebackup} has them; an empty value is a
 *     flag
 */
public record BaseBackup(
    Path binDir,
    ServerTraits server,
    Optional<String> osUser,
    Path dataDir,
    Path agentDir,
    RebuildMark mark,
    SortedMap<String, List<String>> options) {
  private static final String WHERE = "postgresql.basebackup";
  private static final Set<String> FORBIDDEN =
      Stream.concat(
              PostgresSettings.BASEBACKUP_OF_AGENT.stream(),
              Stream.of("no-password", "target", "no-clean"))
          .collect(Collectors.toUnmodifiableSet());

  /**
   * The server to copy.
   *
   * @param slot a physical slot there that retains WAL during the copy; empty to use a temporary
   *     one
   */
  public record Source(
      Endpoint server, Credentials replication, String applicationName, Optional<String> slot) {}

  /** Runs pg_basebackup. If it fails or is canceled, the partial copy is removed. */
  public Outcome from(Source source, SourceWatch watch) {
    var given =
        new ProgramOptions(
            options.entrySet().stream()
                .flatMap(it ->
                    it.getValue().stream()
                        .map(value ->
                            new Option(
                                it.getKey(), Optional.of(value).filter(text -> !text.isEmpty()))))
                .toList());
    var problem = given.problem(WHERE, FORBIDDEN).or(this::compressionProblem);
    if (problem.isPresent()) {
      return new Outcome.Failed(problem.get());
    }
    try {
      var wal =
          Optional.ofNullable(options.get(PostgresSettings.WALDIR))
              .map(it -> Path.of(it.getLast()));
      return switch (NewDataDir.prepare(dataDir, osUser, wal)) {
        case Preparation.Refused(var reason) -> new Outcome.Failed(reason);
        case Preparation.Ready(var directory) -> copy(directory, given, source, watch);
      };
    } catch (IOException e) {
      return new Outcome.Failed("could not take a base backup into %s: %s".formatted(dataDir, e));
    }
  }

  private Outcome copy(NewDataDir directory, ProgramOptions given, Source source, SourceWatch watch)
      throws IOException {
    var succeeded = false;
    try (var passFile =
        SecretFile.passFile(agentDir, source.server(), source.replication(), osUser)) {
      mark.set(RebuildMark.Work.CLONE, dataDir);
      var command = PgCommand.of(osUser, argv(given, source, passFile.path()));
      var tablespaces = new PartialTablespaces(agentDir);
      Supplier<Outcome> copy =
          () -> command.runToSuccess(SourceWatch.UNTIL_ENDED, tablespaces.noting(watch));
      var outcome = watch.during(copy);
      while (outcome instanceof Outcome.Failed(var reason)
          && tablespaces.clear(reason).isPresent()) {
        outcome = watch.during(copy);
      }
      if (outcome instanceof Outcome.Done) {
        new OwnFiles(dataDir).inheritLinks();
        // The copy must not inherit the ID of the source's data directory.
        IncarnationFile.markAsCopy(dataDir);
        succeeded = true;
      }
      return switch (outcome) {
        case Outcome.Done _ ->
            new Outcome.Done("copied %s into %s".formatted(source.server(), dataDir));
        case Outcome.Failed(var reason) ->
            new Outcome.Failed(
                "could not take a base backup from %s: %s; the partial backup was removed"
                    .formatted(source.server(), watch.ended().orElse(reason)));
      };
    } finally {
      if (!succeeded) {
        directory.undo();
        mark.clear();
      }
    }
  }

  private List<String> argv(ProgramOptions given, Source source, Path passFile) {
    var argv = new ArrayList<String>();
    argv.add(binDir.resolve("pg_basebackup").toString());
    if (!given.has("checkpoint")) {
      argv.add("--checkpoint=fast");
    }
    argv.addAll(given.argv());
    argv.add("--progress");
    argv.add("--verbose");
    argv.add("--wal-method=stream");
    argv.add("--no-password");
    source.slot().ifPresent(slot -> argv.add("--slot=" + slot));
    argv.add(
        "--dbname="
            + Conninfo.of(
                    source.server(),
                    source.replication(),
                    source.applicationName(),
                    passFile,
                    Conninfo.COPY)
                .resolved()
                .with(SessionSettings.withoutTimeouts(server))
                .format());
    argv.add("--pgdata=" + dataDir);
    return argv;
  }

  /** The copy is unpacked as it arrives, which only the server's compression allows. */
  private Optional<String> compressionProblem() {
    var compress = options.getOrDefault("compress", List.of("server")).getLast();
    return compress.startsWith("server")
        ? Optional.empty()
        : Optional.of(
            "%s: compress=%s is not supported. Use server-side compression, such as server-lz4."
                .formatted(WHERE, compress));
  }
}
