package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.response.UpgradeReport;
import dev.matriarch.protocol.upgrade.RevertSteps;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.protocol.upgrade.UpgradeState.Step;
import dev.matriarch.protocol.upgrade.UpgradeSteps;
import dev.matriarch.replacement.MemberFacts;
import dev.matriarch.replacement.NewData;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.ReplacedData;
import dev.matriarch.replacement.ResponseJson;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import dev.matriarch.replacement.StepRunner;
import dev.matriarch.replacement.UpgradeLinks;
import java.io.IOException;
import java.sql.SQLException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the steps of {@code matriarch upgrade}, and the calls of the leader that runs one. */
public final class Upgrades {
  private static final Logger LOG = LoggerFactory.getLogger(Upgrades.class);
  private static final String ABORTED = "an operator has aborted it";

  private final PostgresHost host;
  private final UpgradeLinks links;
  private final UpgradedDataSwitch prepared;
  private final StepFile<UpgradeState> file;

  /** Guards the job and the directories. */
  private final ReentrantLock changing = new ReentrantLock();

  private final CompletableFuture<Boolean> loaded = new CompletableFuture<>();
  private volatile Optional<StepRunner<?, ?, UpgradeState>> job = Optional.empty();
  private boolean hasBegun;

  public Upgrades(PostgresHost host, UpgradeLinks links) {
    this.host = host;
    this.links = links;
    prepared = new UpgradedDataSwitch(host, links.cluster().inbox());
    file = StepFile.of(host, "upgrade", UpgradeState.class);
  }

  /** The first call continues the upgrade of an earlier agent. It does not block. */
  public void resume() {
    if (!hasBegun) {
      hasBegun = true;
      BlockingWork.start(
          "upgrade",
          this::load,
          loaded::complete,
          e -> {
            LOG.warn("could not continue the upgrade: {}", StepFailure.reason(e));
            loaded.complete(false);
          });
    }
  }

  private boolean load() throws IOException {
    host.ownDirectories().initialize();
    var stored = file.read();
    if (stored.isPresent()) {
      // An earlier agent has recorded the suffix only in its plan.
      host.ownDirectories().add(stored.get().plan().suffix());
      cleanUp();
      start(stored.get().afterRestart(), false);
    }
    return true;
  }

  public void close() {
    job.ifPresent(StepRunner::close);
  }

  /** Returns at once; {@code reply} is called on another thread. */
  public void take(UpgradeRequest request, Consumer<OperatorAnswer> reply) {
    run(
        request instanceof UpgradeRequest.Status
            ? this::status
            : exclusively(() -> answer(request)),
        reply);
  }

  /** Returns at once; {@code reply} is called on another thread. */
  public void take(PeerCall call, Consumer<OperatorAnswer> reply) {
    Callable<String> work = () -> answer(call);
    run(
        call instanceof PeerCall.Status || call instanceof PeerCall.Replay
            ? work
            : exclusively(work),
        reply);
  }

  private void run(Callable<String> work, Consumer<OperatorAnswer> reply) {
    resume();
    BlockingWork.start(
        "upgrade",
        () -> {
          var _ = loaded.get();
          return new OperatorAnswer(Result.DONE, work.call());
        },
        reply,
        e -> reply.accept(StepFailure.answer(e)));
  }

  private Callable<String> exclusively(Callable<String> work) {
    return () -> {
      changing.lock();
      try {
        return work.call();
      } finally {
        changing.unlock();
      }
    };
  }

  /** Returns JSON. */
  private String answer(UpgradeRequest request) throws IOException {
    var view = links.cluster().view();
    var replaced = new ReplacedData(host, view, UpgradedDataSwitch::isOfEarlierVersion);
    switch (request) {
      case UpgradeRequest.Status() -> {}
      case UpgradeRequest.Check(var options, var isConfirmed) -> {
        requireIdle();
        UpgradePolicy.obstacle(view, options.to())
            .ifPresent(it -> {
              throw new StepFailure(it);
            });
        var suffix = MoveAside.suffix(UpgradeDirectories.REASON, LocalDateTime.now(ZoneOffset.UTC));
        var id = NewData.newId();
        var unlinkable = MemberFacts.unlinkable(host, links).keySet();
        start(
            UpgradeState.of(
                UpgradePolicy.plan(view, options, id, suffix, unlinkable), Step.CHECKING),
            isConfirmed);
      }
      case UpgradeRequest.Confirm(var id) -> {
        var checked =
            state(id)
                .filter(it -> it.step() == Step.CHECKED)
                .orElseThrow(() ->
                    new StepFailure(
                        "this upgrade is not waiting for a confirmation. Run the command again."));
        start(checked.at(Step.CONVERTING, List.of()), true);
      }
      case UpgradeRequest.Abort() -> {
        if (job.filter(it -> it.abort(ABORTED)).isEmpty()) {
          throw new StepFailure(
              "no upgrade that can still be aborted is in progress. A complete one is undone by"
                  + " --revert.");
        }
        // The primary need not wait until the interrupted work has ended.
        links.cluster().inbox().send(now -> new NodeInput.OutageCanceled(now, ABORTED));
      }
      case UpgradeRequest.Revert(var id) -> {
        requireIdle();
        var plan =
            state(id)
                .map(UpgradeState::plan)
                .filter(it -> it.kept().equals(Optional.of(view.self().node())))
                .orElseThrow(() -> new StepFailure("this member has not kept the old data"));
        new RevertJob(host, links.cluster(), plan).check();
        start(UpgradeState.of(plan, Step.REVERTING), true);
      }
      case UpgradeRequest.Replaced() -> {
        return replaced.json();
      }
      case UpgradeRequest.Finish(var directories) -> {
        requireIdle();
        replaced.delete(directories);
        cleanUp();
        file.delete();
        job = Optional.empty();
      }
    }
    return status();
  }

  private String answer(PeerCall call) throws IOException, SQLException, InterruptedException {
    var standby = new StandbyWork(host);
    switch (call) {
      case PeerCall.Status(var wantsFacts, var readsTables) -> {
        if (readsTables.orElse(false)) {
          new UpgradedDatabases(host).readTables();
        }
        if (wantsFacts.orElse(false)) {
          return MemberFacts.of(host).json();
        }
        return job.map(it -> it.state().step().name()).orElse("");
      }
      case PeerCall.Check(var plan, var plugins) -> check(plan, plugins.orElse(List.of()));
      case PeerCall.Prepare(var plan) -> {
        requireNothingPrepared();
        standby.prepare(plan);
        if (!plan.owner().equals(host.agent().name())) {
          start(UpgradeState.of(plan, Step.ASSISTING), false);
        }
      }
      case PeerCall.Replay(var checkpoint) -> standby.replay(checkpoint);
      case PeerCall.Receive part -> standby.receive(part);
      case PeerCall.Link link -> {
        requireNothingPrepared();
        prepared.announce(standby.link(link), link.upgrade());
        start(new UpgradeState(link.plan(), Step.SWITCHING, link.notes(), List.of()), false);
      }
      case PeerCall.CleanUp() -> cleanUp();
    }
    return "";
  }

  private void check(UpgradePlan plan, List<String> plugins) throws IOException, SQLException {
    requireNothingPrepared();
    cleanUp();
    try {
      var problems = new MemberCheck(host, plan, links.cluster().view()).problems(plugins);
      if (!problems.isEmpty()) {
        throw new StepFailure(String.join("\n", problems));
      }
    } finally {
      cleanUp();
    }
  }

  /** Prepared data belongs to the node machine. */
  private void cleanUp() throws IOException {
    if (!prepared.exists()) {
      UpgradeDirectories.deleteAll(host);
    }
  }

  private void requireNothingPrepared() {
    if (prepared.exists()) {
      throw new StepFailure("an earlier upgrade has not ended");
    }
  }

  private void requireIdle() {
    if (job.filter(it -> it.state().step().isRunning()).isPresent()) {
      throw new StepFailure("an upgrade is in progress. Follow it with `matriarch upgrade`.");
    }
  }

  private Optional<UpgradeState> state(String id) {
    return job.map(StepRunner::state).filter(it -> it.plan().name().equals(id));
  }

  private void start(UpgradeState state, boolean isConfirmed) throws IOException {
    job.ifPresent(StepRunner::close);
    var cluster = links.cluster();
    var plan = state.plan();
    StepRunner<?, ?, UpgradeState> next;
    if (state.step() == Step.REVERTING) {
      next =
          new StepRunner<>(
              host,
              cluster,
              file,
              new RevertJob(host, cluster, plan),
              RevertSteps.of(plan, isConfirmed));
    } else {
      next =
          new StepRunner<>(
              host,
              cluster,
              file,
              new UpgradeJob(host, links, plan),
              UpgradeSteps.of(state, isConfirmed));
    }
    next.start(isConfirmed || state.step() == Step.CHECKING);
    job = Optional.of(next);
  }

  private String status() {
    return job.map(it -> ResponseJson.write(report(it.state(), it.activity()))).orElse("{}");
  }

  private UpgradeReport report(UpgradeState state, String activity) {
    var plan = state.plan();
    var view = links.cluster().view();
    return new UpgradeReport(
        plan.name(),
        plan.suffix().split("\\.", -1)[1],
        state.step().name().toLowerCase(Locale.ROOT),
        plan.from(),
        plan.to(),
        plan.owner().value(),
        view.holdsLease(),
        plan.isAccepted(view),
        plan.kept().map(NodeId::value),
        plan.linked().stream().map(NodeId::value).toList(),
        state.notes(),
        state.problems(),
        Optional.of(activity).filter(_ -> state.step().isRunning()));
  }
}
