package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.replacement.ClusterControl;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.actors.replacement.StepFile;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.protocol.upgrade.UpgradeState.Step;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes an upgrade from step to step on this member, on a thread of its own. */
final class UpgradeJob {
  private static final Logger LOG = LoggerFactory.getLogger(UpgradeJob.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(50);
  private static final Duration ASK_EVERY = Duration.ofSeconds(1);
  private static final int FIRST_KEEPING_STATISTICS = 18;

  private final PostgresHost host;
  private final UpgradeLinks links;
  private final ClusterControl cluster;
  private final PreparedData prepared;
  private final StepFile<UpgradeState> file;
  private final UpgradePlan plan;
  private final Thread thread = Thread.ofPlatform().daemon().name("upgrade").unstarted(this::run);

  private volatile UpgradeState state;
  private volatile String activity = "checking the cluster";
  private volatile boolean isClosed;
  private boolean isConfirmed;
  private boolean isAbortable = true;
  private Optional<String> aborted = Optional.empty();

  UpgradeJob(
      PostgresHost host, UpgradeLinks links, StepFile<UpgradeState> file, UpgradeState state) {
    this.host = host;
    this.links = links;
    this.file = file;
    this.state = state;
    cluster = links.cluster();
    prepared = new PreparedData(host, links.inbox());
    plan = state.plan();
  }

  /** Stores the state, and continues from it. A confirmed upgrade does not wait after its check. */
  void start(boolean confirmed) throws IOException {
    isConfirmed = confirmed;
    file.write(state);
    thread.start();
  }

  UpgradeState state() {
    return state;
  }

  String activity() {
    return activity;
  }

  /** Leaves the stored state as it is. */
  void close() {
    isClosed = true;
    thread.interrupt();
  }

  /** Returns false if it is too late. */
  synchronized boolean abort(String why) {
    if (!isAbortable || (state.step() != Step.CHECKING && state.step() != Step.CONVERTING)) {
      return false;
    }
    if (aborted.isEmpty()) {
      aborted = Optional.of(why);
      links.inbox().send(now -> new NodeInput.OutageCanceled(now, why));
      thread.interrupt();
    }
    return true;
  }

  /** No interrupt arrives after this. Returns why the upgrade was aborted. */
  private synchronized Optional<String> endAborting() {
    isAbortable = false;
    var _ = Thread.interrupted();
    return aborted;
  }

  private void run() {
    try {
      while (state.step().isRunning() && !isClosed) {
        var next = attempt();
        if (!isClosed) {
          save(next);
        }
      }
    } catch (IOException e) {
      state = state.failed(List.of("could not store the state of the upgrade: " + e));
    }
    state
        .problems()
        .forEach(it -> LOG.warn("the upgrade to PostgreSQL {} has stopped: {}", plan.to(), it));
  }

  private UpgradeState attempt() {
    try {
      return switch (state.step()) {
        case CHECKING -> check();
        case CONVERTING -> convert();
        case SWITCHING -> awaitSwitch();
        case FINISHING -> finish();
        case REVERTING -> revert();
        case CHECKED, ASSISTING, DONE, FAILED, REVERTED -> state;
      };
    } catch (IOException | SQLException | InterruptedException | RuntimeException e) {
      return failed(endAborting().orElseGet(() -> StepFailure.reason(e)));
    }
  }

  private UpgradeState failed(String reason) {
    if (state.step() == Step.FINISHING || state.step() == Step.REVERTING) {
      return new UpgradeState(plan, Step.DONE, state.notes(), List.of(reason));
    }
    if (plan.owner().equals(host.agent().name())) {
      links.inbox().send(now -> new NodeInput.OutageCanceled(now, reason));
      cleanUp();
    }
    return state.failed(List.of(reason));
  }

  private void cleanUp() {
    try (var all =
        UpgradeLinks.Parallel.start(
            cluster.view().everybody(),
            it -> links.call(it, new PeerCall.CleanUp(), Conversion.STANDBY_TIMEOUT))) {
      all.failures()
          .forEach((member, why) ->
              LOG.info("could not delete the upgrade's files on {}: {}", member, why));
    } catch (InterruptedException | StepFailure _) {
      // The agent is stopping. The next one deletes them.
    }
  }

  private UpgradeState check() throws IOException, SQLException, InterruptedException {
    var checked = new ClusterCheck(host, links, plan, this::doing).run();
    deleteScratchFiles();
    return isConfirmed && checked.step() == Step.CHECKED
        ? checked.at(Step.CONVERTING, List.of())
        : checked;
  }

  private void deleteScratchFiles() throws InterruptedException {
    var _ = links.call(host.agent().name(), new PeerCall.CleanUp(), PostgresHost.LOCAL_WORK);
  }

  private UpgradeState convert() throws IOException, SQLException, InterruptedException {
    var conversion = new Conversion(host, links, plan, this::doing);
    LOG.warn(
        "stopping PostgreSQL to upgrade the cluster from version {} to {}", plan.from(), plan.to());
    var _ =
        links
            .outage()
            .apply(Duration.ofSeconds(plan.options().maxOutageSeconds()))
            .thenAccept(answer -> {
              if (answer.result() != OperatorAnswer.Result.DONE) {
                var _ = abort(answer.text());
              }
            });
    var result = conversion.run();
    var why = endAborting();
    if (why.isPresent()) {
      throw new StepFailure(why.get());
    }
    // The notes of the check have served their purpose.
    save(new UpgradeState(plan, Step.SWITCHING, result.notes(), List.of()));
    prepared.announce(UpgradeDirectories.of(host, plan.suffix()), result.upgrade());
    return state;
  }

  private UpgradeState awaitSwitch() throws IOException, InterruptedException {
    doing("switching to the new data");
    while (prepared.exists()) {
      Thread.sleep(POLL_EVERY);
    }
    if (cluster.record().generation().filter(it -> it.id() == plan.id()).isPresent()) {
      return state.at(Step.FINISHING, List.of());
    }
    throw new StepFailure(
        "the leader failed, or the outage ended, before the members had agreed on the new data");
  }

  /** The leader does the work. The other holders wait, in case one of them becomes the leader. */
  private UpgradeState finish() throws IOException, SQLException, InterruptedException {
    doing("waiting for the new primary");
    while (cluster.record().isOfGeneration(plan.id())) {
      var view = cluster.view();
      if (view.holdsLease() && view.self().ready()) {
        var notes = startBackup();
        doing("collecting planner statistics; the cluster is available");
        var options = new ArrayList<>(List.of("--all", "--analyze-in-stages"));
        if (plan.to() >= FIRST_KEEPING_STATISTICS) {
          options.add("--missing-stats-only");
        }
        try {
          Programs.of(host, plan.to()).runClient("vacuumdb", options);
        } catch (StepFailure | SQLException e) {
          notes.add(
              "Run `vacuumdb --all --analyze-in-stages`, which has failed: "
                  + StepFailure.reason(e));
        }
        deleteScratchFiles();
        return state.at(Step.DONE, notes);
      }
      if (!view.holdsLease() && view.leader().filter(this::hasFinished).isPresent()) {
        break;
      }
      Thread.sleep(view.leader().isPresent() && !view.holdsLease() ? ASK_EVERY : POLL_EVERY);
    }
    deleteScratchFiles();
    return state.at(Step.DONE, List.of());
  }

  private boolean hasFinished(NodeId leader) {
    try {
      var step = links.call(leader, new PeerCall.Status(), ASK_EVERY);
      return !step.equals(Step.SWITCHING.name()) && !step.equals(Step.FINISHING.name());
    } catch (StepFailure _) {
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private UpgradeState revert() throws IOException, InterruptedException {
    if (!isConfirmed
        && !cluster.record().isPaused()
        && cluster.record().isOfGeneration(plan.id())) {
      throw new StepFailure("the agent was restarted before the revert had begun");
    }
    new Revert(host, cluster, plan).run(this::doing);
    return new UpgradeState(plan, Step.REVERTED, startBackup(), List.of());
  }

  /** pgBackRest archives nothing until its stanza knows the new version. */
  private List<String> startBackup() throws InterruptedException {
    var notes = new ArrayList<String>();
    try {
      if (cluster.view().settings().backup().isPresent()) {
        cluster.startBackup(new BackupRequest(Optional.of("full"), true));
      } else {
        notes.add("Take a full backup now; earlier backups are of another version.");
      }
    } catch (StepFailure e) {
      notes.add("Run `matriarch backup --stanza-upgrade` now: " + StepFailure.reason(e));
    }
    return notes;
  }

  private void doing(String what) {
    LOG.info("upgrade: {}", what);
    activity = what;
  }

  private void save(UpgradeState next) throws IOException {
    file.write(next);
    state = next;
  }
}
