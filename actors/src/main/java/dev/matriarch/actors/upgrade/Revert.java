package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.postgres.process.ControlFile;
import dev.matriarch.actors.postgres.process.PgVersion;
import dev.matriarch.actors.replacement.ClusterControl;
import dev.matriarch.actors.replacement.ReplacedData;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Makes the old data that this member has kept the cluster's data, as an operator would. */
record Revert(PostgresHost host, ClusterControl cluster, UpgradePlan plan) {
  /** Changes nothing. */
  void check() throws IOException {
    if (cluster.record().generation().filter(it -> it.id() == plan.id()).isEmpty()) {
      throw new StepFailure(
          "the cluster does not run on the data of this upgrade. Use `matriarch accept-data`.");
    }
    var problems = AcceptDataPolicy.beforePause(cluster.view(), true);
    if (!problems.isEmpty()) {
      throw new StepFailure(String.join("\n", problems));
    }
    var _ = Programs.of(host, plan.from());
    var _ = directory();
  }

  /** Empty: the data directory itself. */
  private Optional<Path> directory() throws IOException {
    if (PgVersion.majorOf(host.dataDir()).equals(Optional.of(plan.from()))) {
      return Optional.empty();
    }
    var kept = new ReplacedData(host, cluster.view(), Revert::isKept).all();
    if (kept.isEmpty()) {
      throw new StepFailure(
          "the old data is gone. Restore a backup of PostgreSQL %d.".formatted(plan.from()));
    }
    return Optional.of(kept.getLast());
  }

  private static boolean isKept(Path directory, ClusterRecord record) {
    var former = record.generation().map(it -> it.formerIdentifiers().getLast());
    return ControlFile.read(directory).map(ControlData::systemIdentifier).equals(former);
  }

  /** A repetition completes what was interrupted. */
  void run(Consumer<String> activity) throws IOException, InterruptedException {
    var directory = directory();
    if (cluster.record().isOfGeneration(plan.id())) {
      activity.accept("stopping the primary");
      cluster.takePrimary();
      cluster.setPause(true);
      cluster.awaitPause(true);
      StepFailure.unless(host.stop(false));
    }
    activity.accept("returning to the old data");
    cluster.accept(directory, true);
    cluster.awaitPrimary();
  }
}
