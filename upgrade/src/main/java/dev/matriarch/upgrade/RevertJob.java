package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.upgrade.RevertSteps;
import dev.matriarch.protocol.upgrade.RevertSteps.Work;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Does the work of {@link RevertSteps}. */
record RevertJob(PostgresHost host, OwnAgent cluster, UpgradePlan plan)
    implements StepRunner.Job<RevertSteps, Work, UpgradeState> {
  /** Changes nothing. */
  void check() throws IOException {
    var problems = RevertSteps.problems(plan, cluster.view());
    if (!problems.isEmpty()) {
      throw new StepFailure(String.join("\n", problems));
    }
    var _ = Programs.of(host, plan.from());
    var _ = newData();
  }

  @Override
  public RevertSteps perform(Work work, StepRunner<?, ?, ?> runner)
      throws IOException, SQLException, InterruptedException {
    return switch (work) {
      case Work.Prepare(var next) -> {
        var directory = newData();
        if (directory.isPresent()) {
          new KeptData(host, plan.from()).prepare(directory.get());
        }
        yield next;
      }
      case Work.StartBackup(var next) -> next.apply(new StanzaUpgrade(host, cluster).run());
    };
  }

  @Override
  public Optional<Path> newData() throws IOException {
    return new KeptData(host, plan.from()).directory(cluster.view());
  }

  @Override
  public UpgradeState stored(RevertSteps steps) {
    return steps.state();
  }

  @Override
  public List<String> failures(RevertSteps steps) {
    return steps.state().problems().stream().map(it -> "the revert has stopped: " + it).toList();
  }
}
