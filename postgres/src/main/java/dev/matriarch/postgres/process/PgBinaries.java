package dev.matriarch.postgres.process;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Where PostgreSQL's server programs are. */
public record PgBinaries(Path directory, PgVersion version) {
  private static final Duration VERSION_TIMEOUT = Duration.ofSeconds(10);
  private static final List<String> NEEDED =
      List.of("postgres", "initdb", "pg_controldata", "pg_basebackup", "pg_rewind");

  /** The result of a search. */
  public sealed interface Search {
    record Found(PgBinaries binaries) implements Search {}

    /** {@code reason} names the searched directories and the remedy. */
    record Missing(String reason) implements Search {}
  }

  /**
   * Looks in the configured directory, or else in PATH and in the directories of the usual
   * packages, where the newest version wins. A configured directory of another major version, as
   * after an upgrade, gives way to the same path with the needed number, and then to that search.
   *
   * @param major the major version that the data directory needs; empty for a new one
   */
  public static Search find(Optional<Path> configured, Optional<Integer> major) {
    return find(configured, major, Path.of("/"), Optional.ofNullable(System.getenv("PATH")));
  }

  static Search find(
      Optional<Path> configured, Optional<Integer> major, Path root, Optional<String> path) {
    if (major.filter(it -> new ServerTraits(it).isTooOld()).isPresent()) {
      return new Search.Missing(
          "the data directory belongs to PostgreSQL %d, but the oldest supported version is %d. Upgrade it with pg_upgrade."
              .formatted(major.get(), ServerTraits.OLDEST));
    }
    var rejected = new ArrayList<String>();
    var searched = configured.map(List::of).orElseGet(() -> usualPlaces(root, path));
    var found = newest(searched, major, configured.isPresent(), rejected);
    if (found.isEmpty() && configured.isPresent() && major.isPresent()) {
      var other = majorOf(configured.get()).filter(it -> !it.equals(major.get()));
      if (other.isPresent()) {
        var renumbered =
            configured.get().toString().replaceAll(number(other.get()), major.get().toString());
        found =
            newest(List.of(Path.of(renumbered)), major, true, rejected)
                .or(() -> newest(usualPlaces(root, path), major, false, rejected));
      }
    }
    return found
        .<Search>map(Search.Found::new)
        .orElseGet(() ->
            new Search.Missing(advice(configured, major, rejected.stream().distinct().toList())));
  }

  /** By the path if the binaries have been removed. */
  private static Optional<Integer> majorOf(Path directory) {
    return version(directory)
        .map(PgVersion::major)
        .or(() ->
            Pattern.compile(number("[12]\\d"))
                .matcher(directory.toString())
                .results()
                .map(it -> Integer.valueOf(it.group()))
                .reduce((_, last) -> last));
  }

  /** A regular expression for these digits as a whole number, but not as a minor version. */
  private static String number(Object digits) {
    return "(?<![\\d.])" + digits + "(?!\\d)";
  }

  /** Adds the directories that do not fit to {@code rejected}; empty ones only if {@code named}. */
  private static Optional<PgBinaries> newest(
      List<Path> searched, Optional<Integer> major, boolean named, List<String> rejected) {
    var found = new ArrayList<PgBinaries>();
    for (var directory : searched) {
      var missing =
          NEEDED.stream()
              .filter(program -> !Files.isExecutable(directory.resolve(program)))
              .toList();
      var version = missing.isEmpty() ? version(directory) : Optional.<PgVersion>empty();
      if (version.filter(it -> it.traits().isTooOld()).isPresent()) {
        rejected.add(
            "%s has version %s, older than %d"
                .formatted(directory, version.get(), ServerTraits.OLDEST));
      } else if (version.isPresent() && major.map(m -> m == version.get().major()).orElse(true)) {
        found.add(new PgBinaries(directory, version.get()));
      } else if (version.isPresent()) {
        rejected.add(directory + " has version " + version.get());
      } else if (named || missing.size() < NEEDED.size()) {
        rejected.add(
            missing.isEmpty()
                ? directory + "/postgres could not be run"
                : directory + " does not contain " + String.join(", ", missing));
      }
    }
    return found.stream().max(Comparator.comparing(PgBinaries::version));
  }

  /** The path of one program. */
  public String program(String name) {
    return directory.resolve(name).toString();
  }

  private static String advice(
      Optional<Path> configured, Optional<Integer> major, List<String> rejected) {
    var wanted = "PostgreSQL" + major.map(m -> " " + m).orElse("");
    var where =
        configured
            .map(directory -> "postgresql.bin_dir is " + directory)
            .orElse("searched PATH, /usr/lib/postgresql/*/bin and /usr/pgsql-*/bin");
    var seen = rejected.isEmpty() ? "" : "; " + String.join("; ", rejected);
    return "could not find the server binaries of %s (%s%s). Install the package %s, or set postgresql.bin_dir to the directory that contains them."
        .formatted(
            wanted,
            where,
            seen,
            "postgresql"
                + major.map(m -> "-" + m).orElse("")
                + " (postgresql"
                + major.map(Object::toString).orElse("NN")
                + "-server on Red Hat systems)");
  }

  private static List<Path> usualPlaces(Path root, Optional<String> path) {
    var places = new ArrayList<Path>();
    Stream.of(path.orElse("").split(":", -1))
        .filter(entry -> entry.startsWith("/"))
        .map(Path::of)
        .forEach(places::add);
    subdirectories(root.resolve("usr/lib/postgresql"), "").forEach(places::add);
    subdirectories(root.resolve("usr"), "pgsql-").forEach(places::add);
    return places.stream().distinct().toList();
  }

  private static List<Path> subdirectories(Path parent, String prefix) {
    if (!Files.isDirectory(parent)) {
      return List.of();
    }
    try (var entries = Files.list(parent)) {
      return entries
          .filter(entry -> String.valueOf(entry.getFileName()).startsWith(prefix))
          .map(entry -> entry.resolve("bin"))
          .filter(Files::isDirectory)
          .toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }

  /** Root does not run a program that user postgres can change. */
  static Optional<String> userFor(Path program) {
    return Optional.of(PostgresUser.NAME).filter(_ -> RootAccess.isExposed(program));
  }

  private static Optional<PgVersion> version(Path directory) {
    var program = directory.resolve("postgres");
    var command = PgCommand.of(userFor(program), List.of(program.toString(), "--version"));
    return switch (command.run(VERSION_TIMEOUT)) {
      case PgCommand.Result.Exited(_, var stdout, _) -> PgVersion.parse(stdout);
      case PgCommand.Result.TimedOut _, PgCommand.Result.NotRun _ -> Optional.empty();
    };
  }
}
