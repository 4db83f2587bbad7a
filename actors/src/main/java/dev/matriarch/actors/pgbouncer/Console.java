package dev.matriarch.actors.pgbouncer;

import dev.matriarch.actors.postgres.os.PgCommand;
import dev.matriarch.actors.postgres.os.Priority;
import dev.matriarch.actors.postgres.process.PostgresInstallation.Tools;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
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
import java.util.stream.IntStream;

/**
 * PgBouncer's admin console, through a psql that stays open. pgjdbc cannot log in there. For one
 * thread.
 */
public final class Console implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final char END = '\0';
  private static final String SEPARATOR = "\u001f";

  /** No row contains it, whatever a client calls its database. */
  private final String mark = UUID.randomUUID().toString();

  private final Process psql;

  /** The output of each command; empty once psql has exited. */
  private final BlockingQueue<Optional<String>> outputs = new LinkedBlockingQueue<>();

  private volatile String lastWords = "";

  /** What PgBouncer has answered: rows by column name, or an error. */
  public record Reply(List<Map<String, String>> rows, Optional<String> error) {
    public boolean failedWith(String text) {
      return error.filter(it -> it.contains(text)).isPresent();
    }
  }

  /** Returns before the login has finished; a failed one shows at the first command. */
  public Console(List<String> command) throws IOException {
    var builder = new ProcessBuilder(command).directory(new File("/")).redirectErrorStream(true);
    psql = Priority.startWithout(withOwnEnvironment(builder));
    Thread.ofPlatform().daemon().name("pgbouncer-console").start(this::read);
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
      var buffer = new char[8192];
      for (var count = reader.read(buffer); count >= 0; count = reader.read(buffer)) {
        var from = Math.max(0, text.length() - mark.length());
        var end = text.append(buffer, 0, count).indexOf(mark + "\n", from);
        if (end >= 0) {
          outputs.add(Optional.of(text.substring(0, end)));
          text.setLength(0);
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
        throw new IOException(lastWords.isEmpty() ? "psql has exited" : lastWords);
      }
      return output.flatMap(it -> it).map(Console::parse);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the agent is stopping");
    }
  }

  private static Reply parse(String output) {
    if (output.startsWith("ERROR:")) {
      return new Reply(List.of(), Optional.of(output.substring("ERROR:".length()).strip()));
    }
    var records = output.split(String.valueOf(END), -1);
    var names = records[0].split(SEPARATOR, -1);
    var rows = new ArrayList<Map<String, String>>();
    for (var number = 1; number < records.length - 1; number++) {
      var values = records[number].split(SEPARATOR, -1);
      if (values.length == names.length) {
        var row = new HashMap<String, String>();
        IntStream.range(0, names.length).forEach(it -> row.put(names[it], values[it]));
        rows.add(row);
      }
    }
    return new Reply(rows, Optional.empty());
  }

  @Override
  public void close() {
    psql.destroyForcibly();
  }
}
