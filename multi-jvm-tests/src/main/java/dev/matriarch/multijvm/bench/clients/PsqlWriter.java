package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Worker;
import dev.matriarch.testkit.WriteLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Inserts rows through the standard input of a real psql, and starts another when that exits. */
final class PsqlWriter implements AutoCloseable {
  private final ProcessBuilder psql;
  private final WriteLog log;
  private final String table;
  private final RowWriter.Plan plan;
  private final Runnable onFailure;
  private final Worker worker;
  private volatile Optional<Process> running = Optional.empty();

  PsqlWriter(
      TestCluster cluster, String dsn, RowWriter.Plan plan, WriteLog log, Runnable onFailure) {
    this.log = log;
    this.plan = plan;
    this.onFailure = onFailure;
    table = plan.name();
    psql =
        new ProcessBuilder(
                "ip",
                "netns",
                "exec",
                cluster.network().clients(),
                PostgresPrograms.usual().path("psql"),
                "-Xw",
                "-vON_ERROR_STOP=1",
                "-Upostgres",
                dsn)
            .redirectError(
                ProcessBuilder.Redirect.appendTo(cluster.logs().resolve("psql.log").toFile()));
    worker = new Worker("writer-psql", this::work);
    worker.start();
  }

  private void work(Worker self) {
    while (!self.isStopped()) {
      try {
        session(psql.start());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (!self.isStopped()) {
        onFailure.run();
        Await.pause(plan.retry());
      }
    }
  }

  private void session(Process process) {
    running = Optional.of(process);
    try (var in = process.outputWriter(StandardCharsets.UTF_8);
        var out = process.inputReader(StandardCharsets.UTF_8)) {
      while (!worker.isStopped()) {
        var key = log.nextKey();
        var begun = System.nanoTime();
        in.write("INSERT INTO %s VALUES (%d);\n".formatted(table, key));
        in.flush();
        // psql prints the command tag after the commit.
        if (!"INSERT 0 1".equals(out.readLine())) {
          return;
        }
        log.add(new AcknowledgedRow(table, table, 0, key, 0, 0, begun, System.nanoTime()));
        Await.pause(plan.pause());
      }
    } catch (IOException exited) {
      // The caller counts it as a failure.
    } finally {
      process.destroyForcibly();
    }
  }

  @Override
  public void close() {
    worker.stop();
    running.ifPresent(Process::destroyForcibly);
    worker.close();
  }
}
