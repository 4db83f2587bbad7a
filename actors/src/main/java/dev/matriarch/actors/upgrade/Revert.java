package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.replacement.ClusterControl;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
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

  private Optional<Path> directory() throws IOException {
    return new KeptData(host, plan.from()).directory(cluster.view());
  }

  /** A repetition completes what was interrupted. */
  void run(Consumer<String> activity) throws IOException, InterruptedException {
    var directory = directory();
    if (cluster.record().isOfGeneration(plan.id())) {
      if (directory.isPresent()) {
        new KeptData(host, plan.from()).setPasswords(directory.get());
      }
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
