package dev.matriarch.app.demo;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.demo.FailoverRound.Phases;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Kills the primary of the running demo several times under write load, and checks for lost rows.
 */
@Command(
    name = "demo-check",
    hidden = true,
    description = "Kill the primary of a running demo, and check for lost rows.",
    mixinStandardHelpOptions = true)
public final class DemoCheckCommand implements Callable<Integer> {
  private static final long LAG_MAX_BYTES = 1048576;
  private static final Duration CATCH_UP = Duration.ofSeconds(20);

  /** A host list fails within microseconds without a primary, so a retry needs a pause. */
  private static final RowWriter.Plan WRITER =
      new RowWriter.Plan("demo", Duration.ofSeconds(3), Duration.ofMillis(1), Duration.ofMillis(5));

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(names = "--dir", required = true, description = "The demo directory.")
  private Path directory = Path.of("");

  @Option(names = "--rounds", description = "The number of times to kill the primary.")
  private int rounds = 2;

  private final List<Phases> done = new ArrayList<>();
  private final List<String> faults = new ArrayList<>();
  private final AtomicLong refused = new AtomicLong();
  private final long begun = System.nanoTime();

  @Override
  public Integer call() throws IOException, InterruptedException {
    var out = spec.commandLine().getOut();
    var cluster = DemoCluster.read(directory.toAbsolutePath());
    var primary = cluster.application();
    try (var agents = new DemoAgents(cluster.nodes());
        var errors =
            new PrintWriter(Files.newBufferedWriter(cluster.directory().resolve("writer.log")))) {
      FailoverRound.awaitWhole(cluster, agents);
      FailoverRound.until(CATCH_UP, () -> "a connection to the primary", () -> accepts(primary));
      var lagMaxBytes = agents.setting("maximum_lag_on_failover").asLong(LAG_MAX_BYTES);
      var log =
          WriteLog.create(primary, "demo_check", it -> note(it, errors), cluster.nodeOfPort());
      try (var _ = RowWriter.inTurn(List.of(primary), WRITER, log)) {
        runRounds(out, () -> new FailoverRound(cluster, agents, log));
      }
      var lost = log.lostOn(primary);
      var verdict = lost.judge(done.stream().map(Phases::kill).toList(), lagMaxBytes);
      faults.addAll(verdict.faults());
      faults.addAll(log.acknowledgements().twoWriters());
      if (done.size() == rounds) {
        compareNodes(cluster, log, lost.stored());
      }
      out.println(
          new CheckReport(done, lost, verdict.bytes(), refused.get(), lagMaxBytes, faults)
              .render());
    }
    return faults.isEmpty() ? 0 : 1;
  }

  private static boolean accepts(Target target) {
    try (var _ = target.connect()) {
      return true;
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  private void note(SQLException failure, PrintWriter errors) {
    refused.incrementAndGet();
    var firstLine = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    say(errors, "%.1f ms: %s".formatted((System.nanoTime() - begun) / 1e6, firstLine));
  }

  private void compareNodes(DemoCluster cluster, WriteLog log, Set<Long> expected)
      throws InterruptedException {
    for (var node : cluster.nodes()) {
      try {
        FailoverRound.until(
            CATCH_UP,
            () ->
                "%s to have the same %d rows as the primary"
                    .formatted(node.name(), expected.size()),
            () -> log.storedOn(cluster.target(node)).equals(expected));
      } catch (CliFailure failure) {
        faults.add(String.valueOf(failure.getMessage()));
      }
    }
  }

  /** Stops after the first failed round. The rows written until then are still checked. */
  private void runRounds(PrintWriter out, Supplier<FailoverRound> next)
      throws IOException, InterruptedException {
    for (var round = 1; round <= rounds; round++) {
      say(out, "round %d: killing all processes of the leader".formatted(round));
      try {
        var phases = next.get().run();
        done.add(phases);
        say(
            out,
            "round %d: %s took over from %s, writes are accepted again after %.0f ms"
                .formatted(round, phases.successor(), phases.kill().node(), phases.firstWriteMs()));
      } catch (CliFailure failure) {
        faults.add("round %d: %s".formatted(round, failure.getMessage()));
        return;
      }
    }
  }

  private static void say(PrintWriter out, String line) {
    out.println(line);
    out.flush();
  }
}
