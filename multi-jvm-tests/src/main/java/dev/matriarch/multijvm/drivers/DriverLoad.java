package dev.matriarch.multijvm.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Applications that run on the clients' host of a cluster. Their logs are beside the agents'. */
public final class DriverLoad implements AutoCloseable {
  private final List<Running> running = new ArrayList<>();

  private DriverLoad() {}

  /** Creates the tables in the database postgres, for every role. */
  public static void createTables(JvmNode primary) {
    for (var table : List.of("credits", "debits")) {
      primary.execute(
          """
          CREATE TABLE %1$s (application text, session int, number int);
          GRANT INSERT ON %1$s TO PUBLIC
          """
              .formatted(table));
    }
  }

  /** Starts the applications, and waits until all their sessions work. */
  public static DriverLoad start(
      TestCluster cluster, String password, List<Application> applications) {
    var load = new DriverLoad();
    try {
      for (var application : applications) {
        var log = cluster.logs().resolve("application-%s.log".formatted(application));
        UncheckedFiles.delete(log);
        var process =
            new Launch(application.command())
                .inside(Optional.of(cluster.network().clients()))
                .from(cluster.folder())
                .with(Map.of("PGPASSWORD", password))
                .asService()
                .start(log);
        load.running.add(new Running(application, process));
      }
      load.awaitProgress();
      return load;
    } catch (RuntimeException | AssertionError e) {
      load.close();
      throw e;
    }
  }

  /**
   * Waits until every session has completed a statement that it began after this call.
   *
   * @throws AssertionError if a session hangs or keeps failing, or an application has exited
   */
  public void awaitProgress() {
    var from = Instant.now();
    Await.until(
        "every session to work",
        TestCluster.TIMEOUT,
        () -> stalledSince(from).isEmpty(),
        () -> String.join("\n", stalledSince(from)));
  }

  private List<String> stalledSince(Instant from) {
    var stalled = new ArrayList<String>();
    for (var each : running) {
      if (!each.process.isAlive()) {
        throw new AssertionError("an application has exited: " + each.process.log().tail(30));
      }
      var sessions = each.attempts().stalledSince(from);
      if (!sessions.isEmpty()) {
        var experience = each.attempts().between(from, Instant.now());
        stalled.add("sessions %s of %s".formatted(sessions, experience));
      }
    }
    return stalled;
  }

  /** What each application has got from this moment until now. */
  public List<Experience> since(Instant from) {
    var now = Instant.now();
    return running.stream().map(it -> it.attempts().between(from, now)).toList();
  }

  /** Describes each row that is lost, duplicated or in the wrong table. The load may continue. */
  public List<String> faultyRows(JvmNode primary) {
    var acknowledged =
        running.stream()
            .filter(it -> !it.application.reads())
            .flatMap(each ->
                each.attempts()
                    .acknowledged()
                    .map(it -> "%s %d %d".formatted(each.application, it.session(), it.number())))
            .toList();
    return Tables.on(primary).faults(acknowledged);
  }

  @Override
  public void close() {
    running.forEach(it -> it.process.close());
  }

  private static final class Running {
    private final Application application;
    private final ChildProcess process;
    private final Attempts attempts;
    private long bytesRead;

    Running(Application application, ChildProcess process) {
      this.application = application;
      this.process = process;
      attempts = new Attempts(application);
    }

    /** Reads the complete lines that are new in the log. */
    Attempts attempts() {
      try (var log = Files.newInputStream(process.log().path())) {
        log.skipNBytes(bytesRead);
        var text = new String(log.readAllBytes(), StandardCharsets.ISO_8859_1);
        var complete = text.substring(0, text.lastIndexOf('\n') + 1);
        bytesRead += complete.length();
        complete.lines().forEach(attempts::add);
        return attempts;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
