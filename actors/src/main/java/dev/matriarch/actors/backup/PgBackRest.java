package dev.matriarch.actors.backup;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs pgBackRest as PostgreSQL's user. The program and its configuration are found through the
 * agent's environment, as they are for {@code archive_command}. Each call blocks until the program
 * exits, and an interrupt kills the program.
 *
 * @param overrides environment variables that override the configuration
 */
public record PgBackRest(PostgresHost host, String stanza, Map<String, String> overrides) {
  private static final Logger LOG = LoggerFactory.getLogger(PgBackRest.class);

  /** A large or distant repository may take any time, as long as pgBackRest is not blocked. */
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(3);

  static final Duration TRIAL_TIMEOUT = Duration.ofSeconds(5);

  /** Errors in the configuration can go to standard output. */
  private static final String TO_FILE = "\"$@\" >\"$0\" || { code=$?; tail \"$0\"; exit $code; }";

  /** A segment has its checksum appended. Partial segments and backup labels do not match. */
  private static final Pattern WAL_FILE =
      Pattern.compile("^(?:[0-9A-F]{24}(?=-)|[0-9A-F]{8}\\.history$)", Pattern.MULTILINE);

  private static final Pattern WAL_DIRECTORY = Pattern.compile("(?m)^[0-9A-F]{16}$");

  private static final Pattern TABLESPACE = Pattern.compile("(?m)^ +.* \\((\\d+)\\) => (/.*)$");

  private static final Pattern TABLESPACE_FILE =
      Pattern.compile("pg_tblspc/(\\d+)/.*[{,]\"size\":(\\d+)");

  private static final Pattern DAMAGED_FILE =
      Pattern.compile("^(?:pg_data/)?([\\w./]+)=\\{.*\"checksum-page\":false");

  /** A command failed; the message is public, so it never quotes pgBackRest. */
  public static final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1;

    Failure(String message) {
      super(message);
    }
  }

  public PgBackRest(PostgresHost host, String stanza) {
    this(host, stanza, Map.of());
  }

  /** Puts a file that is not a segment into the archive, or replaces it there. */
  public void archive(Path file) {
    var _ =
        read(
            List.of(),
            "archive-push",
            "--no-archive-async",
            "--reset-archive-push-queue-max",
            file.toString());
  }

  /** Fails soon unless the first repository can be listed. */
  void tryListing(List<String> options) {
    var all = new ArrayList<>(options);
    all.addAll(List.of("--repo=1", "--io-timeout=4"));
    var _ = run(List.of(), "repo-ls", all, "error", TRIAL_TIMEOUT, PgCommand.Listener.NONE);
  }

  /** The output goes through a file, because it can be too large for the agent's heap. */
  public Stanza info() throws IOException {
    try (var output = SecretFile.of(host.agentDir(), "", OsUser.of(host.dataDir()).switchTo())) {
      var _ = read(shell(TO_FILE, output), "info", "--output=json");
      return StanzaJson.read(stanza, output.path());
    }
  }

  /** Makes the stanza accept the version and the system identifier of the running primary. */
  public void upgradeStanza(List<String> options) throws IOException {
    write("stanza-upgrade", options, _ -> {});
  }

  /** The names of the WAL files in one directory of the archive. */
  public Set<String> archived(Stanza.Database database, String directory) {
    return list(database, directory, WAL_FILE);
  }

  /** The directories of the archive's segments. */
  public Set<String> directories(Stanza.Database database) {
    return list(database, "", WAL_DIRECTORY);
  }

  private Set<String> list(Stanza.Database database, String directory, Pattern wanted) {
    var path = "archive/%s/%s/%s".formatted(stanza, database.archiveId(), directory);
    var listing =
        read(List.of(), "repo-ls", "--repo=" + database.repository(), path.replaceFirst("/$", ""));
    return wanted.matcher(listing).results().map(it -> it.group()).collect(Collectors.toSet());
  }

  /** Reads a timeline history file of the archive. */
  public TimelineHistory history(Stanza.Database database, String file) {
    var path = "archive/%s/%s/%s".formatted(stanza, database.archiveId(), file);
    return TimelineHistory.parse(
        read(List.of(), "repo-get", "--repo=" + database.repository(), path));
  }

  /** The directories of a backup's tablespaces, by OID. Older versions list them only as text. */
  public Map<String, String> tablespaces(Stanza.Backup backup) {
    var repository = "--repo=" + backup.database().repository();
    return TABLESPACE
        .matcher(read(List.of(), "info", repository, "--set=" + backup.summary().label()))
        .results()
        .collect(Collectors.toMap(it -> it.group(1), it -> it.group(2)));
  }

  /** The size of each tablespace in a backup, by OID. Only its manifest has that. */
  public Map<String, Long> tablespaceBytes(int repository, String label) {
    var bytes = new ConcurrentHashMap<String, Long>();
    readManifest(
        repository,
        label,
        line -> {
          var file = TABLESPACE_FILE.matcher(line);
          if (file.lookingAt()) {
            bytes.merge(file.group(1), Long.parseLong(file.group(2)), Long::sum);
          }
        });
    return bytes;
  }

  /** The files of a backup that have invalid page checksums, relative to the data directory. */
  SortedSet<String> damagedFiles(Stanza.Backup backup) {
    var files = new ConcurrentSkipListSet<String>();
    readManifest(
        backup.database().repository(),
        backup.summary().label(),
        line -> DAMAGED_FILE.matcher(line).results().forEach(it -> files.add(it.group(1))));
    return files;
  }

  private void readManifest(int repository, String label, Consumer<String> lines) {
    var listener =
        new PgCommand.Listener() {
          @Override
          public boolean consumeProgress(String line) {
            return false;
          }

          @Override
          public void printed(String line) {
            lines.accept(line);
          }
        };
    var options =
        List.of("--repo=" + repository, "backup/%s/%s/backup.manifest".formatted(stanza, label));
    var _ = run(List.of(), "repo-get", options, "error", IDLE_TIMEOUT, listener);
  }

  /**
   * Whether the operator has left {@code expire-auto} on. Only the help shows an option's value.
   */
  boolean expiresAutomatically() {
    return read(List.of(), "help", "backup", "expire-auto")
        .lines()
        .noneMatch(it -> it.matches("current: (false|n)"));
  }

  /** Applies the configured retention. */
  void expire(int repository) throws IOException {
    write("expire", List.of("--repo=" + repository), _ -> {});
  }

  /**
   * Deletes one backup with its dependents. pgBackRest would also apply the retention, and delete
   * the WAL of older backups.
   */
  void expireOnly(Stanza.Backup backup) throws IOException {
    var options =
        Stream.of(
                "--repo=%d",
                "--repo%d-retention-full=9999999",
                "--reset-repo%d-retention-full-type",
                "--reset-repo%d-retention-diff",
                "--reset-repo%d-retention-archive",
                "--reset-repo%d-retention-archive-type")
            .map(it -> it.formatted(backup.database().repository()));
    write(
        "expire",
        Stream.concat(options, Stream.of("--set=" + backup.summary().label())).toList(),
        _ -> {});
  }

  /**
   * Copies a backup into empty directories, without recovery settings. Whatever pgBackRest's
   * configuration says, it writes to no directory that has content.
   *
   * @param tablespaces the directory for each OID
   */
  public void restore(
      int repository,
      String label,
      Path target,
      Map<String, Path> tablespaces,
      IntConsumer progress)
      throws IOException {
    var options = restoreOptions(repository, label, target);
    options.add("--no-delta");
    tablespaces.forEach((oid, it) -> options.add("--tablespace-map=%s=%s".formatted(oid, it)));
    restore(options, target, progress);
  }

  /** Sets the data directory back to the backup that {@link #restore} has just copied into it. */
  public void restoreAgain(int repository, String label, IntConsumer progress) throws IOException {
    var options = restoreOptions(repository, label, host.dataDir());
    options.add("--delta");
    restore(options, host.dataDir(), progress);
  }

  private void restore(List<String> options, Path target, IntConsumer progress) throws IOException {
    options.add("--reset-link-map");
    write("restore", options, progress);
    var file = target.resolve("postgresql.auto.conf");
    var settings = Files.readString(file, StandardCharsets.ISO_8859_1);
    var generated = settings.lastIndexOf("# Recovery settings generated by pgBackRest");
    if (generated >= 0) {
      var _ =
          OwnedFile.replace(
              file, settings.substring(0, generated).getBytes(StandardCharsets.ISO_8859_1), target);
    }
  }

  /**
   * Makes the stopped member's data directory equal to a backup, and deletes all else in it.
   *
   * @param links where the member has {@code pg_wal} and its tablespaces, by the name of the link
   */
  public void overwrite(Stanza.Backup backup, Map<String, Path> links, IntConsumer progress)
      throws IOException {
    var options =
        restoreOptions(backup.database().repository(), backup.summary().label(), host.dataDir());
    options.add("--delta");
    links.forEach((name, it) ->
        options.add(
            "--%s-map=%s=%s".formatted(name.equals("pg_wal") ? "link" : "tablespace", name, it)));
    if (!links.containsKey("pg_wal")) {
      options.add("--reset-link-map");
    }
    try (var name = SecretFile.of(host.agentDir(), "", OsUser.of(host.dataDir()).switchTo())) {
      var _ =
          run(shell("\"$@\"", name), "restore", options, "detail", IDLE_TIMEOUT, new Log(progress));
    }
  }

  private static List<String> restoreOptions(int repository, String label, Path target) {
    return new ArrayList<>(
        List.of(
            "--repo=" + repository,
            "--set=" + label,
            "--pg1-path=" + target,
            // From 2.55 on, the type none requires the backup to lead to the latest timeline.
            "--type=default",
            "--target-timeline=current",
            "--reset-db-include",
            "--reset-link-all",
            "--reset-recovery-option"));
  }

  private String read(List<String> prefix, String command, String... options) {
    return run(prefix, command, List.of(options), "error", IDLE_TIMEOUT, PgCommand.Listener.NONE);
  }

  /**
   * Runs a command that copies data, and may connect to PostgreSQL.
   *
   * @param progress gets the percentage of the data that is copied
   */
  void write(String command, List<String> options, IntConsumer progress) throws IOException {
    var settings = host.settings();
    try (var passwords =
        SecretFile.passFile(
            host.agentDir(),
            new Endpoint("*", settings.port()),
            settings.superuser(),
            OsUser.of(host.dataDir()).switchTo())) {
      var shell = shell("PGPASSFILE=$0 \"$@\"", passwords);
      var _ = run(shell, command, options, "detail", Duration.ofDays(365), new Log(progress));
    }
  }

  /**
   * The shell stays, with the file's name in its command line. If this agent is killed, the next
   * one finds and ends the program by that name.
   */
  private static List<String> shell(String script, SecretFile file) {
    return List.of("sh", "-c", script + "; exit", file.path().toString());
  }

  private String run(
      List<String> prefix,
      String command,
      List<String> options,
      String logLevel,
      Duration timeout,
      PgCommand.Listener listener) {
    var argv = new ArrayList<>(prefix);
    argv.addAll(
        List.of(
            "pgbackrest",
            "--stanza=" + stanza,
            "--log-level-console=off",
            "--log-level-stderr=" + logLevel,
            command));
    argv.addAll(options);
    var user = OsUser.of(host.dataDir());
    var environment = new HashMap<>(user.environment());
    environment.putAll(overrides);
    return switch (new PgCommand(user.switchTo(), argv, environment)
        .runWhileActive(timeout, listener)) {
      case PgCommand.Result.Exited(var code, var output, _) when code == 0 -> output;
      case PgCommand.Result.Exited(var code, _, var said) -> {
        LOG.warn("pgbackrest {} exited with status {}: {}", command, code, said);
        throw new Failure(
            "pgbackrest %s exited with status %d%s. See the agent's log on %s"
                .formatted(command, code, meaning(code), host.agent().name()));
      }
      case PgCommand.Result.TimedOut(var after, _) ->
          throw new Failure(
              "pgbackrest %s timed out after %d s without activity"
                  .formatted(command, after.toSeconds()));
      case PgCommand.Result.NotRun(var reason) -> throw new Failure(reason);
    };
  }

  /** What an exit status means, in parentheses; "" if that is not known. */
  public static String meaning(int status) {
    return switch (status) {
      case 29 -> " (a file has invalid syntax)";
      case 31, 32, 37 -> " (an option is invalid or missing)";
      case 41, 47, 53, 64 -> " (a file or directory cannot be opened or written)";
      case 50 -> " (its lock is not available)";
      case 56 -> " (no connection to PostgreSQL)";
      case 82 -> " (WAL was not archived in time)";
      case 87 -> " (archive_mode is off; turning it on requires a restart)";
      case 95 -> " (the backup key or backup.encrypt does not match the repository)";
      case 127 -> " (the program is not installed)";
      default -> "";
    };
  }

  /** Passes pgBackRest's log on to the agent's, and leaves only its errors for the result. */
  private static final class Log implements PgCommand.Listener {
    private static final Pattern LEVEL = Pattern.compile("\\b(ERROR|WARN|INFO|DETAIL): ");
    private static final Pattern PERCENT = Pattern.compile(", (\\d{1,3})(?:\\.\\d+)?%\\)");

    private final IntConsumer progress;

    /** An indented line continues the previous message. */
    private String level = "ERROR";

    Log(IntConsumer progress) {
      this.progress = progress;
    }

    @Override
    public boolean consumeProgress(String line) {
      if (!line.startsWith(" ")) {
        var found = LEVEL.matcher(line);
        level = found.find() ? found.group(1) : "ERROR";
      }
      switch (level) {
        case "DETAIL" ->
            PERCENT
                .matcher(line)
                .results()
                .forEach(it -> progress.accept(Integer.parseInt(it.group(1))));
        case "INFO" -> LOG.info("pgbackrest: {}", line.strip());
        case "WARN" -> LOG.warn("pgbackrest: {}", line.strip());
        default -> {
          return false;
        }
      }
      return true;
    }
  }
}
