package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * PgBouncer's admin console, through a psql that stays open. pgjdbc cannot log in there. For one
 * thread.
 */
public final class Console implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_EVERY = Duration.ofMillis(20);
  private static final char END = '\0';
  private static final String SEPARATOR = "\u001f";

  /** No row contains it, whatever a client calls its database. */
  private final String mark = UUID.randomUUID().toString();

  private final Process psql;

  /** The reply to each command; empty once psql has exited. */
  private final BlockingQueue<Optional<Reply>> outputs = new LinkedBlockingQueue<>();

  /** Selects the rows of the current command while they are read. */
  private volatile Predicate<Map<String, String>> wanted = _ -> true;

  private volatile String lastWords = "";

  /** What PgBouncer has answered: rows by column name, or an error. */
  public record Reply(List<Map<String, String>> rows, Optional<String> error) {
    public boolean failedWith(String text) {
      return error.filter(it -> it.contains(text)).isPresent();
    }
  }

  /** Returns before the login has finished; a failed one shows at the first command. */
  public Console(List<String> command) throws IOException {
    var builder =
        ProgramRun.builder(command).redirectInput(Redirect.PIPE).redirectErrorStream(true);
    psql = Priority.startWithout(withOwnEnvironment(builder));
    BackgroundTask.start("pgbouncer-console", this::read);
  }

  /** As PostgreSQL's user, who needs no password if PgBouncer runs as that user too. */
  public static List<String> command(Tools tools, Path socket) {
    var name = String.valueOf(socket.getFileName());
    return PgCommand.asUser(
        tools.user().switchTo(),
        List.of(
            tools.binaries().program("psql"),
            "--no-psqlrc",
            "--no-password",
            "--quiet",
            "--no-align",
            "--pset=footer=off",
            "--field-separator=" + SEPARATOR,
            "--record-separator-zero",
            "--host=" + socket.getParent(),
            "--port=" + name.substring(name.lastIndexOf('.') + 1),
            "--username=pgbouncer",
            "--dbname=pgbouncer"));
  }

  /** PgBouncer rejects what variables such as PGOPTIONS would add. */
  static ProcessBuilder withOwnEnvironment(ProcessBuilder builder) {
    builder.environment().keySet().retainAll(Set.of("PATH", "LD_LIBRARY_PATH"));
    return builder;
  }

  private void read() {
    var text = new StringBuilder();
    try (var reader = psql.inputReader(StandardCharsets.UTF_8)) {
      var names = List.<String>of();
      var rows = new ArrayList<Map<String, String>>();
      for (var next = reader.read(); next >= 0; next = reader.read()) {
        if (next == END) {
          var values = List.of(text.toString().split(SEPARATOR, -1));
          if (names.isEmpty()) {
            names = values;
          } else if (values.size() == names.size()) {
            Optional.of(row(names, values)).filter(wanted).ifPresent(rows::add);
          }
          text.setLength(0);
        } else if (next == '\n' && text.indexOf(mark, text.length() - mark.length()) >= 0) {
          var error =
              Optional.of(text.substring(0, text.length() - mark.length()))
                  .filter(it -> it.startsWith("ERROR:"))
                  .map(it -> it.substring("ERROR:".length()).strip());
          outputs.add(Optional.of(new Reply(rows, error)));
          names = List.of();
          rows = new ArrayList<>();
          text.setLength(0);
        } else {
          text.append((char) next);
        }
      }
    } catch (IOException closed) {
      // The same as the end of the output.
    }
    lastWords =
        text.toString().replaceFirst("^psql: (error: )?", "").replaceAll("\\s+", " ").strip();
    outputs.add(Optional.empty());
  }

  /** Runs a command that must succeed. */
  public List<Map<String, String>> run(String command) throws IOException {
    var reply = ask(command);
    if (reply.error().isPresent()) {
      throw new IOException("%s failed: %s".formatted(command, reply.error().get()));
    }
    return reply.rows();
  }

  /** Keeps only the matching rows, for lists that grow with the number of clients. */
  public List<Map<String, String>> run(String command, Predicate<Map<String, String>> filter)
      throws IOException {
    wanted = filter;
    var rows = run(command);
    wanted = _ -> true;
    return rows;
  }

  /** The value in {@code SHOW CONFIG}; an empty string if it has none. */
  public String setting(String key) throws IOException {
    return settings().getOrDefault(key, "");
  }

  public Map<String, String> settings() throws IOException {
    var config = new HashMap<String, String>();
    run("SHOW CONFIG")
        .forEach(it -> config.put(it.getOrDefault("key", ""), it.getOrDefault("value", "")));
    return config;
  }

  /** Such as {@code 1.24.1}. */
  String version() throws IOException {
    return run("SHOW VERSION").stream()
        .map(it -> it.getOrDefault("version", "").replaceFirst("^PgBouncer ", ""))
        .findFirst()
        .orElse("");
  }

  /** Omits the console, and connections that have sent no login, as those of a health check. */
  int countClients() throws IOException {
    return run("SHOW POOLS", it -> !"pgbouncer".equals(it.get("database"))).stream()
        .flatMap(it -> Stream.of("cl_active", "cl_waiting").map(key -> it.getOrDefault(key, "0")))
        .mapToInt(Integer::parseInt)
        .sum();
  }

  /** A question to PgBouncer. */
  public interface Condition {
    boolean holds() throws IOException;
  }

  /** Returns whether the condition came to hold in time. */
  public static boolean await(Duration timeout, Condition condition) throws IOException {
    var until = HostClock.now().plus(timeout);
    while (!condition.holds()) {
      if (HostClock.now().compareTo(until) >= 0) {
        return false;
      }
      LockSupport.parkNanos(POLL_EVERY.toNanos());
    }
    return true;
  }

  public Reply ask(String command) throws IOException {
    send(command);
    return reply(TIMEOUT)
        .orElseThrow(() ->
            new IOException("no answer to %s within %d s".formatted(command, TIMEOUT.toSeconds())));
  }

  void send(String command) {
    try {
      var input = psql.outputWriter(StandardCharsets.UTF_8);
      input.write("%s;\n\\echo %s\n".formatted(command, mark));
      input.flush();
    } catch (IOException exited) {
      // The reply says why.
    }
  }

  /** Empty if the command that was sent has not finished within this time. */
  Optional<Reply> reply(Duration wait) throws IOException {
    try {
      var output = Optional.ofNullable(outputs.poll(wait.toNanos(), TimeUnit.NANOSECONDS));
      if (output.filter(Optional::isEmpty).isPresent()) {
        outputs.add(Optional.empty()); // so that the next command does not wait for its timeout
        throw new IOException(lastWords.isEmpty() ? "psql has exited" : lastWords);
      }
      return output.flatMap(it -> it);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the agent is stopping");
    }
  }

  private static Map<String, String> row(List<String> names, List<String> values) {
    var row = new HashMap<String, String>();
    IntStream.range(0, names.size()).forEach(it -> row.put(names.get(it), values.get(it)));
    return row;
  }

  @Override
  public void close() {
    psql.destroyForcibly();
  }
}
