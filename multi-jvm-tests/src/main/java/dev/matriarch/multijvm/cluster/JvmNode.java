package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.LogFile;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** One node: the process of its agent, the guardian and the PostgreSQL that belong to it. */
public final class JvmNode {
  /** Begins the log line of an operation that the safety gate has refused. */
  public static final String REFUSED = "a safety check refused the ";

  /** The guardian and the postmaster below it. */
  public record Guarded(long guardian, long postmaster) {}

  /** The default that {@link #setPgCtlTimeout} overrides. */
  public static final Duration PG_CTL_TIMEOUT = Duration.ofSeconds(60);

  /** The last section of the file, if it is there. */
  private static final String TAGS = "\ntags:\n";

  private final String name;
  private Place place;
  private boolean witness;
  private String role = "postgres";
  private final Path folder;
  private final Path file;
  private final Path log;
  private final Map<String, String> environment = new TreeMap<>();
  private List<String> wrapper = List.of();
  private Runnable beforeStart = () -> {};
  private Optional<Path> program = Optional.empty();
  private Optional<ChildProcess> agent = Optional.empty();

  /**
   * Creates a node without starting it.
   *
   * @param witness whether it has no PostgreSQL
   * @param folder the directory for all its files
   * @param file its configuration
   * @param log receives the agent's output, across restarts
   */
  JvmNode(String name, Place place, boolean witness, Path folder, Path file, Path log) {
    this.name = name;
    this.place = place;
    this.witness = witness;
    this.folder = folder;
    this.file = file;
    this.log = log;
  }

  public String name() {
    return name;
  }

  public Place place() {
    return place;
  }

  void moveTo(Place other) {
    place = other;
  }

  /** Whether it votes and has no PostgreSQL. */
  public boolean isWitness() {
    return witness;
  }

  /** The directory for all files that the node writes. */
  public Path folder() {
    return folder;
  }

  public Path dataDir() {
    return folder.resolve("data");
  }

  /** The agent's directory, which contains the voter state file. */
  public Path stateDir() {
    return folder.resolve("state");
  }

  Path control() {
    return stateDir().resolve("control");
  }

  public Rest rest() {
    return new Rest(place);
  }

  @Override
  public String toString() {
    return name;
  }

  /** Sets an environment variable for the agent and its children, from its next start on. */
  public void setEnvironment(String variable, String value) {
    environment.put(variable, value);
  }

  /** From its next start on, the agent cannot raise its priority or lock its memory. */
  public void dropCapabilities() {
    wrapper =
        List.of("setpriv", "--bounding-set=-sys_nice,-ipc_lock,-sys_resource,-sys_admin", "--");
  }

  /** From its next start on, the agent runs in the mount namespace of this process. */
  public void useMountsOf(ChildProcess holder) {
    wrapper = List.of("nsenter", "--mount", "--target=" + holder.process().pid(), "--");
  }

  /** Does this before each start of the agent. */
  public void beforeStart(Runnable action) {
    beforeStart = action;
  }

  /** Runs the agent of another distribution, from its next start on. */
  public void setProgram(Path program) {
    this.program = Optional.of(program);
  }

  /** Replaces {@code tags} in the configuration file, without a reload. */
  public void setTags(Map<String, String> tags) {
    var section =
        new TreeMap<>(tags)
            .entrySet().stream()
                .map(it -> "  %s: %s%n".formatted(it.getKey(), it.getValue()))
                .collect(Collectors.joining("", TAGS, ""));
    edit(text -> (text.contains(TAGS) ? text.substring(0, text.indexOf(TAGS)) : text) + section);
  }

  /** How long a start, a stop or a promotion may take, from the agent's next start on. */
  public void setPgCtlTimeout(Duration time) {
    var line = "postgresql:\n  pg_ctl_timeout: %d\n".formatted(time.toSeconds());
    edit(text ->
        text.replaceAll("(?m)^  pg_ctl_timeout: .*\\n", "")
            .replaceFirst("(?m)^postgresql:\\n", line));
  }

  /**
   * Replaces {@code before}, which must be present, with {@code after} in the configuration file.
   */
  public void edit(String before, String after) {
    edit(text -> {
      if (!text.contains(before)) {
        throw new IllegalStateException("%s has no \"%s\"".formatted(file, before));
      }
      return text.replace(before, after);
    });
  }

  public Path file() {
    return file;
  }

  /** Removes the sections that a witness does not have from its file. */
  public void convertToWitness() {
    edit(text -> text.replaceAll("(?m)^(postgresql|pgbouncer):.*\\n( .*\\n|\\n)*", ""));
    witness = true;
  }

  /** The test logs in as this superuser from now on, with {@link NodeFile#PASSWORD}. */
  public void logInAs(String role) {
    this.role = role;
  }

  public void edit(UnaryOperator<String> change) {
    UncheckedFiles.write(file, change.apply(UncheckedFiles.read(file)));
  }

  /** Sends SIGHUP, so that the agent reloads its configuration. */
  public void hangUp() {
    agent().signal("HUP");
  }

  /** Selects the PostgreSQL binaries, from the agent's next start on. */
  public void setPrograms(PostgresPrograms programs) {
    edit(text -> text.replaceFirst("(?m)^  bin_dir: .*", "  bin_dir: " + programs.folder()));
  }

  public void start() {
    if (isAgentAlive()) {
      throw new IllegalStateException("the agent of %s runs already".formatted(name));
    }
    var launch = launch(List.of("run", file.toString())).asService().with(environment);
    beforeStart.run();
    agent = Optional.of(launch.start(log));
  }

  /** The program {@code matriarch} on this node's host. */
  public Launch launch(List<String> arguments) {
    var words = new ArrayList<>(arguments);
    words.addFirst(program.orElseGet(Distribution::program).toString());
    return onHost(words);
  }

  /** Any program on this node's host. */
  public Launch onHost(List<String> command) {
    var words = new ArrayList<>(wrapper);
    words.addAll(command);
    return new Launch(words)
        .inside(place.namespace())
        .with(Map.of("MATRIARCH_CACHE_DIR", Distribution.CACHE.toString()))
        .with(Map.of("MATRIARCH_JAVA_HOME", System.getProperty("java.home")));
  }

  /**
   * Runs a command with this node's configuration, and returns its output.
   *
   * @throws IllegalStateException if it fails
   */
  public String operate(String command, String... options) {
    return terminal(command, options).require();
  }

  /** The command of {@link #operate}, for a test that does not wait for it. */
  public Launch terminal(String command, String... options) {
    var words = new ArrayList<>(List.of("-c", file.toString(), command));
    words.addAll(List.of(options));
    return launch(words).with(Map.of("PGPASSWORD", NodeFile.PASSWORD));
  }

  public boolean isAgentAlive() {
    return agent.filter(ChildProcess::isAlive).isPresent();
  }

  /** The agent's pid, if it is running. */
  public OptionalLong agentPid() {
    return agent.filter(ChildProcess::isAlive).stream()
        .mapToLong(it -> it.process().pid())
        .findFirst();
  }

  /**
   * The agent's exit status, or 128 plus the number of the signal that killed it; empty if it is
   * running or was never started.
   */
  public OptionalInt agentStatus() {
    return agent.filter(it -> !it.isAlive()).stream()
        .mapToInt(it -> it.process().exitValue())
        .findFirst();
  }

  private ChildProcess agent() {
    return agent
        .filter(ChildProcess::isAlive)
        .orElseThrow(
            () -> new IllegalStateException("the agent of %s does not run".formatted(name)));
  }

  /** Kills only the agent; its guardian and PostgreSQL keep running. */
  public void killAgent() {
    var process = agent();
    process.signal("KILL");
    process.awaitExit(Duration.ofSeconds(10));
  }

  public void freezeAgent() {
    agent().signal("STOP");
  }

  public void thawAgent() {
    agent().signal("CONT");
  }

  /** Sends a signal to the guardian only. */
  public void signalGuardian(String signal) {
    OsProcess.signal(signal, guarded().orElseThrow().guardian());
  }

  /** Sends SIGKILL to the postmaster only. */
  public void killPostmaster() {
    OsProcess.signal("KILL", guarded().orElseThrow().postmaster());
  }

  /** Freezes only the postmaster: open sessions continue, but new connections hang. */
  public void freezePostmaster() {
    OsProcess.signal("STOP", guarded().orElseThrow().postmaster());
  }

  /**
   * Requests a smart shutdown: new connections are refused, and the server exits after the last
   * session.
   */
  public void endPostmasterAfterItsClients() {
    OsProcess.signal("TERM", guarded().orElseThrow().postmaster());
  }

  /** Kills agent, guardian and PostgreSQL with SIGKILL, to simulate a power failure. */
  public void crash() {
    agent.filter(ChildProcess::isAlive).ifPresent(it -> it.signal("KILL"));
    OsProcess.killAll(folder);
    agent.ifPresent(it -> it.awaitExit(Duration.ofSeconds(10)));
  }

  /** SIGTERM; returns the exit status. */
  public int stop(Duration patience) {
    var process = agent();
    process.signal("TERM");
    return process.awaitExit(patience);
  }

  /** The processes in {@code guardian.pid}; empty unless both are running. */
  public Optional<Guarded> guarded() {
    try {
      var words = Files.readString(control().resolve("guardian.pid")).strip().split(" ", -1);
      var pair = new Guarded(Long.parseLong(words[0]), Long.parseLong(words[2]));
      return Optional.of(pair)
          .filter(it -> OsProcess.isAlive(it.guardian()) && OsProcess.isAlive(it.postmaster()));
    } catch (IOException | NumberFormatException | ArrayIndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }

  /** Whether any process of PostgreSQL is left. */
  public boolean isPostgresRunning() {
    return Files.exists(dataDir()) && OsProcess.of(dataDir()).length > 0;
  }

  /** Connects as superuser with short timeouts. Rejected writes are not logged by the server. */
  public Connection connect() throws SQLException {
    return place.connectAs(role, place.namespace());
  }

  /** Its PostgreSQL, for a client on its own host. */
  public Target target() {
    return targetFrom(place.namespace());
  }

  /** Its PostgreSQL, for a client in a network namespace. */
  public Target targetFrom(Optional<String> namespace) {
    return () -> new Target.Link(name, place.connectAs(role, namespace));
  }

  public void execute(String sql) {
    try (var connection = connect();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException("%s on %s: %s".formatted(sql, name, e.getMessage()), e);
    }
  }

  /** Runs statements that may take minutes, each in its own transaction. */
  public void executeSlow(String... statements) {
    try (var link = target().connect();
        var statement = link.connection().createStatement()) {
      link.setTimeout(Duration.ofMinutes(10));
      for (var sql : statements) {
        statement.execute(sql);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(
          "%s on %s: %s".formatted(List.of(statements), name, e.getMessage()), e);
    }
  }

  /** The first column of all rows. */
  public List<String> query(String sql) {
    try (var connection = connect();
        var statement = connection.createStatement();
        var rows = statement.executeQuery(sql)) {
      var values = new ArrayList<String>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    } catch (SQLException e) {
      throw new IllegalStateException("%s on %s: %s".formatted(sql, name, e.getMessage()), e);
    }
  }

  /** The first value of a query; empty if there is none or the server fails. */
  public Optional<String> tryQuery(String sql) {
    try {
      return query(sql).stream().filter(Objects::nonNull).findFirst();
    } catch (IllegalStateException down) {
      return Optional.empty();
    }
  }

  /** All that the agent has printed. */
  public List<String> log() {
    return new LogFile(log).lines();
  }

  /** The current number of log lines, for {@link #logSince}. */
  public int logMark() {
    return log().size();
  }

  public List<String> logSince(int mark) {
    var lines = log();
    return lines.subList(Math.min(mark, lines.size()), lines.size());
  }

  /** The ends of the logs of the agent, the guardian and PostgreSQL. */
  public String logTail(int count) {
    return List.of(log, control().resolve("guardian.log"), control().resolve("postgresql.log"))
        .stream()
        .map(path -> "---- %s, %s".formatted(name, new LogFile(path).tail(count)))
        .collect(Collectors.joining(System.lineSeparator()));
  }
}
