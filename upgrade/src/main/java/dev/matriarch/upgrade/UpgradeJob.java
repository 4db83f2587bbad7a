package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.protocol.upgrade.UpgradeSteps;
import dev.matriarch.protocol.upgrade.UpgradeWork;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepRunner;
import dev.matriarch.replacement.UpgradeLinks;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does the work of {@link UpgradeSteps}, on the runner's thread. */
final class UpgradeJob implements StepRunner.Job<UpgradeSteps, UpgradeWork, UpgradeState> {
  private static final Logger LOG = LoggerFactory.getLogger(UpgradeJob.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(20);
  private static final Duration ASK_EVERY = Duration.ofMillis(250);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(10);

  private final PostgresHost host;
  private final UpgradeLinks links;
  private final OwnAgent cluster;
  private final UpgradedDataSwitch prepared;
  private final UpgradePlan plan;
  private Optional<Conversion> conversion = Optional.empty();

  UpgradeJob(PostgresHost host, UpgradeLinks links, UpgradePlan plan) {
    this.host = host;
    this.links = links;
    this.plan = plan;
    cluster = links.cluster();
    prepared = new UpgradedDataSwitch(host, cluster.inbox());
  }

  @Override
  public UpgradeSteps perform(UpgradeWork work, StepRunner<?, ?, ?> runner)
      throws IOException, SQLException, InterruptedException {
    return switch (work) {
      case UpgradeWork.Check(var next) -> {
        var checked = new ClusterCheck(host, links, plan, runner::report).run();
        deleteScratchFiles();
        yield next.apply(checked);
      }
      case UpgradeWork.Prepare(var next) -> {
        conversion = Optional.of(new Conversion(host, links, plan, runner::report));
        yield next;
      }
      case UpgradeWork.StopPrimary(var next) -> {
        stopPrimary(runner);
        yield next;
      }
      case UpgradeWork.Convert(var standbys, var next) ->
          next.apply(conversion.orElseThrow().run(standbys));
      case UpgradeWork.Link(var standbys, var upgrade, var notes, var next) ->
          next.apply(
              conversion
                  .orElseThrow()
                  .distribute(standbys, new PeerCall.Link(plan, upgrade, notes)));
      case UpgradeWork.Announce(var upgrade, var next) -> {
        prepared.announce(UpgradeDirectories.of(host, plan.suffix()), upgrade);
        yield next;
      }
      case UpgradeWork.AwaitSwitch(var next) -> {
        while (prepared.exists()) {
          Thread.sleep(POLL_EVERY);
        }
        yield next;
      }
      case UpgradeWork.AskLeader(var leader, var next) -> next.apply(stepOf(leader));
      case UpgradeWork.StartBackup(var next) -> next.apply(new StanzaUpgrade(host, cluster).run());
      case UpgradeWork.ReadTables(var standby, var next) -> {
        var _ =
            links.call(
                standby, new PeerCall.Status(Optional.empty(), Optional.of(true)), READ_TIMEOUT);
        yield next;
      }
      case UpgradeWork.Analyze(var next) -> {
        new UpgradedDatabases(host).analyze(plan.to());
        yield next;
      }
      case UpgradeWork.CleanUp(var next) -> {
        deleteScratchFiles();
        yield next;
      }
      case UpgradeWork.Cancel(var reason, var next) -> {
        cancel(reason);
        yield next;
      }
    };
  }

  private void stopPrimary(StepRunner<?, ?, ?> runner) throws InterruptedException {
    LOG.warn(
        "stopping PostgreSQL to upgrade the cluster from version {} to {}", plan.from(), plan.to());
    var limit = Duration.ofSeconds(plan.options().maxOutageSeconds());
    // Not on the supervisor's thread, which must never wait for the runner.
    var _ =
        cluster
            .node()
            .apply((now, id) -> new NodeInput.OutageAsked(now, id, limit))
            .thenAcceptAsync(
                answer -> {
                  if (answer.result() != OperatorAnswer.Result.DONE) {
                    var _ = runner.abort(answer.text());
                  }
                },
                BackgroundTask.executor("upgrade"));
    while (RunningPostmaster.in(host.dataDir()).isPresent()
        || cluster.view().self().state() != PgState.STOPPED) {
      Thread.sleep(POLL_EVERY);
    }
  }

  private Optional<String> stepOf(NodeId leader) throws InterruptedException {
    Thread.sleep(ASK_EVERY);
    try {
      return Optional.of(links.call(leader, new PeerCall.Status(), ANSWER_TIMEOUT));
    } catch (StepFailure _) {
      return Optional.empty();
    }
  }

  private void deleteScratchFiles() throws InterruptedException {
    var _ = links.call(host.agent().name(), new PeerCall.CleanUp(), PostgresHost.LOCAL_WORK);
  }

  private void cancel(String reason) throws InterruptedException {
    cluster.inbox().send(now -> new NodeInput.OutageCanceled(now, reason));
    try (var all =
        UpgradeLinks.Parallel.start(
            cluster.view().allMembers(),
            it -> links.call(it, new PeerCall.CleanUp(), Conversion.STANDBY_TIMEOUT))) {
      all.failures()
          .forEach((member, why) ->
              LOG.info("could not delete the upgrade's files on {}: {}", member, why));
    }
  }

  @Override
  public UpgradeState stored(UpgradeSteps steps) {
    return steps.state();
  }

  @Override
  public List<String> failures(UpgradeSteps steps) {
    return steps.state().problems().stream()
        .map(it -> "the upgrade to PostgreSQL %d has stopped: %s".formatted(plan.to(), it))
        .toList();
  }
}
