package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** pgbench, inserting rows through a PgBouncer until it is told to finish. It never reconnects. */
public record PooledLoad(ChildProcess pgbench, Path folder) implements AutoCloseable {
  /**
   * What its clients have seen.
   *
   * @param errors pgbench's message for each client that has failed
   */
  public record Result(long transactions, Duration slowest, List<String> errors) {}

  static PooledLoad start(
      TestCluster cluster, Place pooler, Optional<String> from, String role, List<String> options) {
    var leader = cluster.leader();
    leader.execute("CREATE TABLE IF NOT EXISTS pooled (label text)");
    var label = "load-" + System.nanoTime();
    var folder = cluster.folder().resolve(label);
    OsProcess.require(List.of("mkdir", folder.toString()));
    UncheckedFiles.write(
        folder.resolve("script"),
        "BEGIN;\nINSERT INTO pooled VALUES ('%s');\nCOMMIT;\n".formatted(label));
    var command = new ArrayList<>(List.of(PostgresPrograms.usual().path("pgbench")));
    command.addAll(List.of("-n", "-f", "script", "-T", "36000", "--log"));
    command.addAll(options);
    command.add(
        "host=%s port=%d dbname=postgres user=%s"
            .formatted(pooler.host(), pooler.postgresPort(), role));
    var pgbench =
        new Launch(command)
            .inside(from)
            .from(folder)
            .with(Map.of("PGPASSWORD", NodeFile.PASSWORD))
            .start(folder.resolve("output"));
    Await.until(
        "the first row of pgbench",
        TestCluster.TIMEOUT,
        () ->
            leader
                .tryQuery("SELECT 1 FROM pooled WHERE label = '%s' LIMIT 1".formatted(label))
                .isPresent(),
        () -> pgbench.log().tail(10));
    return new PooledLoad(pgbench, folder);
  }

  public Result finish() {
    if (pgbench.isAlive()) {
      pgbench.signal("ALRM"); // the end of -T
    }
    pgbench.awaitExit(TestCluster.TIMEOUT);
    var micros =
        UncheckedFiles.read(folder.resolve("pgbench_log." + pgbench.process().pid()))
            .lines()
            .mapToLong(PooledLoad::micros)
            .summaryStatistics();
    var errors = pgbench.log().lines().stream().filter(it -> it.contains("error")).toList();
    return new Result(
        micros.getCount(), Duration.ofNanos(Math.max(0, micros.getMax()) * 1000), errors);
  }

  /** With a rate, the logged time includes the schedule lag, which is the client's own backlog. */
  private static long micros(String logLine) {
    var fields = logLine.split(" ", -1);
    return Long.parseLong(fields[2]) - (fields.length > 6 ? Long.parseLong(fields[6]) : 0);
  }

  @Override
  public void close() {
    pgbench.close();
  }
}
