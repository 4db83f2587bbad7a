package dev.matriarch.backup.repository;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs pgBackRest as PostgreSQL's user. The program and its configuration are found through the
 * agent's environment, as they are for {@code archive_command}. Each call blocks until the program
 * exits, and an interrupt kills the program.
 *
 * @param member empty for a command on a host that need not be a member; it can only read
 * @param overrides environment variables that override the configuration
 */
public record PgBackRest(
    Optional<PostgresHost> member, String stanza, Map<String, String> overrides) {
  private static final Logger LOG = LoggerFactory.getLogger(PgBackRest.class);

  /** A large or distant repository may take any time, as long as pgBackRest is not blocked. */
  static final Duration IDLE_TIMEOUT = Duration.ofMinutes(3);

  static final Duration TRIAL_TIMEOUT = Duration.ofSeconds(5);

  private static final int ERROR_BYTES_MAX = 1000;

  /** What their manifests say about the backups of versions before 2.36. It never changes. */
  private static final Map<Stanza.Backup, Boolean> DAMAGED = new ConcurrentHashMap<>();

  /** A command failed. The message is public, so only the detail quotes pgBackRest. */
  public static final class Failure extends RuntimeException implements StepFailure.Explained {
    private static final long serialVersionUID = 1;
    private final String detail;

    public Failure(String message) {
      this(message, "");
    }

    public Failure(String message, String detail) {
      super(message);
      this.detail = detail;
    }

    public String detail() {
      return detail;
    }
  }

  /** Reads a command's output, which can be too large for the heap. */
  public interface Parser<T> {
    T parse(Path output) throws IOException;
  }

  public PgBackRest(PostgresHost host, String stanza) {
    this(host, stanza, Map.of());
  }

  public PgBackRest(PostgresHost host, String stanza, Map<String, String> overrides) {
    this(Optional.of(host), stanza, overrides);
  }

  public PostgresHost host() {
    return member.orElseThrow();
  }

  /** With another value for an option, such as {@code process-max}. */
  public PgBackRest with(String option, String value) {
    return withVariable(variable(option), value);
  }

  public PgBackRest withVariable(String name, String value) {
    var all = new HashMap<>(overrides);
    all.put(name, value);
    return new PgBackRest(member, stanza, all);
  }

  /** The environment variable that sets an option. */
  public static String variable(String option) {
    return "PGBACKREST_" + option.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** Puts a file that is not a segment into the archive, or replaces it there. */
  public void archive(Path file) {
    var _ =
        read(
            "archive-push",
            "--no-archive-async",
            "--reset-archive-push-queue-max",
            file.toString());
  }

  /**
   * Copies a segment from any repository into a file, which PostgreSQL's user must be able to
   * write. pgBackRest finds the archive by the control file in {@code dataDir}.
   */
  void fetch(String segment, Path dataDir, Path file) {
    var _ =
        read(
            "archive-get", "--no-archive-async", "--pg1-path=" + dataDir, segment, file.toString());
  }

  /** Fails soon unless the first repository can be listed. */
  void tryListing(List<String> options) {
    var all = new ArrayList<>(options);
    all.addAll(List.of("--repo=1", "--io-timeout=4"));
    var _ = run(List.of(), "repo-ls", all, "error", TRIAL_TIMEOUT, PgCommand.Listener.NONE);
  }

  /** The stanza's current data, and its backups. */
  public Stanza info() {
    return parse(it -> StanzaJson.read(stanza, it, this::isDamaged), "info", "--output=json");
  }

  /** Also has the data from before each {@code stanza-upgrade}, oldest first, and its backups. */
  public Stanza infoWithFormerData() {
    return parse(
        it -> StanzaJson.readWithFormerData(stanza, it, this::isDamaged), "info", "--output=json");
  }

  private boolean isDamaged(Stanza.Backup backup) {
    var known = DAMAGED.get(backup);
    if (known == null) {
      known = !BackupManifest.read(this, backup).damagedFiles().isEmpty();
      DAMAGED.put(backup, known);
    }
    return known;
  }

  /** Makes the stanza accept the version and the system identifier of the running primary. */
  public void upgradeStanza(List<String> options) throws IOException {
    write("stanza-upgrade", options, _ -> {});
  }

  /**
   * From 2.60 on, {@code restore} and {@code expire} fail at a backup with invalid page checksums
   * unless they get these options. The agent's rules have already decided about such a backup.
   */
  public List<String> acceptingDamage() {
    return ifKnown("--no-", "checksum-page-error");
  }

  /** An option of {@code restore} with a prefix; empty if this version would reject it. */
  List<String> ifKnown(String prefix, String option) {
    return read("help", "restore").contains("--" + option) ? List.of(prefix + option) : List.of();
  }

  /** Runs a command for its messages of level INFO. */
  public List<String> log(String command, List<String> options) {
    var lines = new ConcurrentLinkedQueue<String>();
    PgCommand.Listener listener = line -> line.contains("INFO: ") && lines.add(line);
    var _ = run(List.of(), command, options, "info", IDLE_TIMEOUT, listener);
    return List.copyOf(lines);
  }

  /** Returns the standard output, which must be short. */
  public String read(String command, String... options) {
    return run(
        List.of(), command, List.of(options), "error", IDLE_TIMEOUT, PgCommand.Listener.NONE);
  }

  /** The output stays in a file of this process, so root never reads what postgres can replace. */
  <T> T parse(Parser<T> parser, String command, String... options) {
    return parse("", parser, command, List.of(options));
  }

  /**
   * Passes the output through another program first.
   *
   * @param pipe such as {@code | gzip -d}
   */
  <T> T parse(String pipe, Parser<T> parser, String command, List<String> options) {
    try (var output = SecretFile.of(scratch(), "", Optional.empty())) {
      var result =
          program(shell("\"$@\"" + pipe, output), command, options, "error")
              .runInto(output.path(), IDLE_TIMEOUT, it -> member.isEmpty() && it.startsWith(" "));
      if (result instanceof PgCommand.Result.Exited(var code, _, var said)
          && said.equals(PgCommand.SILENT)) {
        result = new PgCommand.Result.Exited(code, "", errorIn(output.path()));
      }
      var _ = outputOf(command, result);
      return parser.parse(output.path());
    } catch (IOException | IllegalArgumentException e) {
      throw failure("could not read the output of pgbackrest " + command, e.toString());
    }
  }

  /** Errors in the configuration go to standard output. Its other content can be secret. */
  private static String errorIn(Path output) throws IOException {
    try (var in = Files.newInputStream(output)) {
      return new String(in.readNBytes(ERROR_BYTES_MAX), StandardCharsets.UTF_8)
          .lines()
          .filter(it -> it.contains("ERROR: ["))
          .map(it -> it.replaceFirst("( at line \\d+): .*", "$1"))
          .findFirst()
          .orElse(PgCommand.SILENT);
    }
  }

  /** Runs a command that copies data, and fails if it is blocked. */
  void copy(String command, List<String> options, IntConsumer progress) throws IOException {
    try (var name = SecretFile.of(scratch(), "", user())) {
      var _ =
          run(shell("\"$@\"", name), command, options, "detail", IDLE_TIMEOUT, new Log(progress));
    }
  }

  /**
   * Runs a command that copies data, and may connect to PostgreSQL.
   *
   * @param progress gets the percentage of the data that is copied
   */
  public void write(String command, List<String> options, IntConsumer progress) throws IOException {
    var settings = host().settings();
    try (var passwords =
        SecretFile.passFile(
            scratch(), new Endpoint("*", settings.port()), settings.superuser(), user())) {
      var shell = shell("PGPASSFILE=$0 \"$@\"", passwords);
      var _ =
          withVariable("PGOPTIONS", SessionSettings.forProgram(host().dataDir()))
              .run(shell, command, options, "detail", Duration.ofDays(365), new Log(progress));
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
    return outputOf(
        command, program(prefix, command, options, logLevel).runWhileActive(timeout, listener));
  }

  private PgCommand program(
      List<String> prefix, String command, List<String> options, String logLevel) {
    var argv = new ArrayList<>(prefix);
    argv.addAll(
        List.of(
            "pgbackrest",
            "--stanza=" + stanza,
            "--log-level-console=off",
            "--no-log-timestamp",
            "--log-level-stderr=" + logLevel,
            command));
    argv.addAll(options);
    var owner = member.map(it -> OsUser.of(it.dataDir()));
    var environment = new HashMap<>(owner.map(OsUser::environment).orElse(Map.of()));
    environment.putAll(overrides);
    return new PgCommand(owner.map(OsUser::switchTo).orElseGet(this::user), argv, environment);
  }

  private String outputOf(String command, PgCommand.Result result) {
    return switch (result) {
      case PgCommand.Result.Exited(var code, var output, _) when code == 0 -> output;
      case PgCommand.Result.Exited(var code, _, var said) ->
          throw failure(
              "pgbackrest %s exited with status %d%s"
                  .formatted(
                      command,
                      code,
                      PublicReason.of(said).map(" (%s)"::formatted).orElse(meaning(code))),
              said);
      case PgCommand.Result.TimedOut(var after, _) ->
          throw new Failure(
              "pgbackrest %s timed out after %d s without activity"
                  .formatted(command, after.toSeconds()));
      case PgCommand.Result.NotRun(var reason) -> throw new Failure(reason);
    };
  }

  private Failure failure(String what, String said) {
    // Further lines quote the request.
    var detail = said.lines().findFirst().orElse("");
    if (member.isEmpty()) {
      return new Failure(
          "could not read the repository: %s. Check its address and keys, and that user postgres may read it."
              .formatted(what),
          detail);
    }
    LOG.warn("{}: {}", what, said);
    return new Failure(
        "%s. See the agent's log on %s".formatted(what, host().agent().name()), detail);
  }

  /** The user to switch to; recent versions of pgBackRest refuse to run as root. */
  Optional<String> user() {
    if (member.isPresent()) {
      return OsUser.of(host().dataDir()).switchTo();
    }
    return RootAccess.isRoot() ? Optional.of("postgres") : Optional.empty();
  }

  /** The directory for temporary files. */
  Path scratch() {
    return member
        .map(PostgresHost::agentDir)
        .orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")));
  }

  /** What an exit status means, in parentheses; "" if that is not known. */
  private static String meaning(int status) {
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
                .reduce((_, last) -> last) // a path comes first
                .ifPresent(it -> progress.accept(Integer.parseInt(it.group(1))));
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
