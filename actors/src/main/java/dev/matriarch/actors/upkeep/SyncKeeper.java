package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.event.Event;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.sync.SyncSettingRollout;
import dev.matriarch.postgres.sync.SyncSettingWriter;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.SyncRules;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncStep;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the node machine's effects on {@code synchronous_standby_names}, and logs them. */
public final class SyncKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(SyncKeeper.class);
  private static final Duration LOG_WAIT_AFTER = Duration.ofSeconds(2);

  private final SyncSettingWriter writer;
  private final Problems problems;
  private final Consumer<? super JobReport.SyncWorkEnded> reports;
  private final Consumer<Event> events;
  private boolean isAlone;
  private long periodsAlone;
  private Optional<SyncStep> last = Optional.empty();
  private Duration lastSince = Duration.ZERO;
  private String logged = "";
  private Optional<String> lastProblem = Optional.empty();

  public SyncKeeper(
      PostgresHost host,
      Problems problems,
      Consumer<? super JobReport.SyncWorkEnded> reports,
      Consumer<Event> events) {
    this.events = events;
    this.problems = problems;
    writer = host.resources().syncSetting();
    this.reports = reports;
  }

  public HostObservations.Sync read(NodeState node) {
    if (!node.holdsLease()) {
      writer.forget();
      logged = "";
    }
    var ours = SyncRules.dependsOnOwner(node) && writer.isManaged();
    var state = writer.state();
    noteCommitsAlone(node, state);
    return new HostObservations.Sync(state, writer.isWatching(), ours, writer.standbys());
  }

  /** How often this primary has begun to commit without a standby in synchronous mode. */
  public long periodsAlone() {
    return periodsAlone;
  }

  /** However short the period is: one process without a standby releases all waiting commits. */
  private void noteCommitsAlone(NodeState node, SyncState state) {
    var wasAlone = isAlone;
    isAlone =
        node.holdsLease()
            && node.dynamic().synchronous().mode() != SyncMode.OFF
            && node.postgres().primary().isPresent()
            && state.observed()
            && state.possible().stream().anyMatch(it -> it.names().isEmpty());
    if (isAlone && !wasAlone) {
      periodsAlone++;
      logged = SyncText.ALONE;
      LOG.warn(SyncText.ALONE);
      events.accept(
          Event.of(
              Instant.now(),
              Event.Kind.COMMITS_UNREPLICATED,
              Severity.WARNING,
              node.self(),
              SyncText.ALONE));
    }
  }

  public void perform(NodeEffect.OnSync effect, NodeState node, Duration now) {
    switch (effect) {
      case NodeEffect.SyncPlanned(var step, var me) -> log(step, node, me, now);
      case NodeEffect.ApplyStandbyNames(var names) -> work(() -> apply(names));
      case NodeEffect.PrepareStandbyNames(var names) ->
          work(() -> problem(writer.prepareStandby(names)));
      case NodeEffect.ObserveStandbys() -> work(Optional::empty);
      case NodeEffect.WriteMarker() -> work(writer::writeMarker);
      case NodeEffect.EndSyncSession() -> writer.endSession();
    }
  }

  private Optional<String> apply(StandbyNames names) {
    var result = writer.apply(names);
    if (result instanceof SyncSettingRollout.Result.InEffect(_, var proofs) && !proofs.isEmpty()) {
      var times =
          proofs.stream()
              .map(it -> "%s: %d ms".formatted(it.what(), it.took().toMillis()))
              .collect(Collectors.joining(", "));
      LOG.debug("synchronous_standby_names = '{}' is in effect ({})", names.format(), times);
    }
    return problem(result);
  }

  /** A refusal that lasts, such as that of an old minor version, becomes a condition. */
  private Optional<String> problem(SyncSettingRollout.Result result) {
    if (result instanceof SyncSettingRollout.Result.NotYet(var because)) {
      problems.retrying(StandbyNames.TASK, because);
      return Optional.of(because);
    }
    problems.succeeded(StandbyNames.TASK);
    return Optional.empty();
  }

  /** Each job ends by observing the setting and the standbys. */
  private void work(Supplier<Optional<String>> job) {
    BlockingWork.start(
        "synchronous-setting",
        () -> {
          var problem = job.get();
          writer.observe(HostClock.now());
          return problem;
        },
        problem -> reports.accept(new JobReport.SyncWorkEnded(problem)),
        e -> reports.accept(new JobReport.SyncWorkEnded(Optional.of("unexpected error: " + e))));
  }

  public NodeInput ended(Optional<String> problem, Duration now) {
    if (!problem.equals(lastProblem)) {
      problem.ifPresent(it -> LOG.info("could not apply synchronous_standby_names yet: {}", it));
      lastProblem = problem;
    }
    return new NodeInput.SyncWorkEnded(now, problem.isPresent());
  }

  /** A change has many short steps. Only its result, or a step that waits, is worth a line. */
  private void log(SyncStep step, NodeState node, Incarnation me, Duration now) {
    if (!last.equals(Optional.of(step))) {
      last = Optional.of(step);
      lastSince = now;
      LOG.debug("synchronous replication: {}", SyncText.step(step, me.node()));
    }
    var rests =
        step instanceof SyncStep.Nothing
            || (step instanceof SyncStep.Wait
                && now.minus(lastSince).compareTo(LOG_WAIT_AFTER) >= 0);
    var possible = node.readings().sync().state().possible();
    if (!rests || possible.size() != 1 || SyncRules.awaitsProof(node, now)) {
      return;
    }
    var mode = node.dynamic().synchronous().mode();
    var setting = possible.getFirst().meaning(me);
    var text = SyncText.state(setting, me.node(), mode, step);
    if (!logged.equals(text)) {
      logged = text;
      LOG.atLevel(SyncText.level(setting, mode)).log("{}", text);
    }
  }
}
