package dev.matriarch.routing.pgbouncer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.dynamic.PoolBudget;
import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.stop.PoolerView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerGoal;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.pooler.PoolerState;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link PoolerRules} for each PgBouncer process of this host, on a thread each. */
public final class PgBouncerKeeper implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PgBouncerKeeper.class);

  private static final Duration LOGINS_EVERY = Duration.ofSeconds(1);
  private static final Duration ADMISSION_EVERY = Duration.ofSeconds(10);
  private static final String ADMISSION = "pgbouncer admission";

  /** Much longer than a change of the route takes. */
  private static final Duration MISROUTED_AFTER = Duration.ofSeconds(10);

  private final PostgresHost host;
  private final NodeInbox inbox;
  private final Problems problems;

  @GuardedBy("this")
  private final List<BackgroundTask> threads = new ArrayList<>();

  @GuardedBy("this")
  private final List<PoolerReport> reports = new ArrayList<>();

  private final Map<Path, Endpoint> targets = new ConcurrentHashMap<>();
  private final LoginUpkeep logins;
  private final RepeatedCheck admission;
  private Optional<BackgroundTask> refreshing = Optional.empty();
  private Duration routedAt = HostClock.now();
  private volatile boolean isMisrouted;
  private volatile boolean isCutOff;
  private volatile Optional<NodeState> latest = Optional.empty();
  private volatile PoolerGoal goal = PoolerGoal.NONE;
  private volatile PgBouncerSettings settings = PgBouncerSettings.NONE;

  public PgBouncerKeeper(PostgresHost host, NodeInbox inbox, Problems problems) {
    this.host = host;
    this.inbox = inbox;
    this.problems = problems;
    logins =
        new LoginUpkeep(
            host, problems, () -> latest.flatMap(it -> LoginUpkeep.Cluster.of(it, budget(it))));
    admission =
        new RepeatedCheck("check that the primary admits PgBouncer", ADMISSION_EVERY, problems);
    configure(host.agent().pgBouncer());
  }

  /** A pause of a process that is no longer controlled is left to the script. */
  public synchronized void configure(PgBouncerSettings wanted) {
    var before = settings.sockets();
    settings = wanted;
    if (wanted.sockets().equals(before)) {
      return;
    }
    close();
    threads.clear();
    reports.clear();
    logins.forgetAll();
    var databases = new DatabaseList(host, problems, this::limitedDatabases);
    databases.withdraw();
    before.forEach(it -> problems.report("pgbouncer " + it, Optional.empty()));
    if (wanted.sockets().isEmpty()) {
      inbox.send(now -> new NodeInput.PoolersReported(now, List.of()));
    } else {
      refreshing =
          Optional.of(
              RepeatedCheck.loop("refresh PgBouncer's logins", problems, this::refreshLogins));
    }
    for (var socket : wanted.sockets()) {
      var index = threads.size();
      reports.add(PoolerState.INITIAL.report());
      threads.add(
          RepeatedCheck.loop(
              "control PgBouncer at " + socket, problems, () -> run(index, socket, databases)));
    }
  }

  private SortedMap<String, String> limitedDatabases() {
    var databases = settings.databases();
    return latest.flatMap(this::budget).map(it -> it.applyTo(databases)).orElse(databases);
  }

  private Optional<PoolBudget> budget(NodeState node) {
    var running =
        PoolerView.runningMaxConnections(node)
            .flatMap(it -> Quantity.integer(it).stream())
            .reduce(Long.MAX_VALUE, Math::min);
    return PoolBudget.of(
            node.dynamic(), PoolerView.poolingMembers(node) * settings.sockets().size())
        .map(it -> it.within(running));
  }

  /** Called after each step of the node machine. */
  public synchronized void look(NodeState node, boolean cutOff) {
    isCutOff = cutOff;
    latest = Optional.of(node);
    var next = threads.isEmpty() ? goal : PoolerView.of(node, host.settings().connectAddress());
    if (!next.equals(goal)) {
      goal = next;
      threads.forEach(BackgroundTask::unpark);
    }
    checkAdmission(node);
    checkTargets(node, HostClock.now());
  }

  /** A hung disk can keep a thread from changing the route, and from saying so. */
  private void checkTargets(NodeState node, Duration now) {
    var wrong =
        settings.sockets().stream()
            .flatMap(it -> Stream.ofNullable(targets.get(it)))
            .filter(target ->
                goal.primary()
                    .map(it -> !it.equals(target))
                    .orElseGet(() -> PoolerView.missesPrimary(node, target)))
            .findFirst();
    routedAt = wrong.isEmpty() ? now : routedAt;
    var lasting = wrong.filter(_ -> now.minus(routedAt).compareTo(MISROUTED_AFTER) >= 0);
    problems.report(
        ConditionCode.PGBOUNCER_FAILING,
        "pgbouncer target",
        lasting.map("PgBouncer still routes to %s, where this agent sees no primary"::formatted));
    if (isMisrouted != lasting.isPresent()) {
      isMisrouted = lasting.isPresent();
      publish();
    }
  }

  @GuardedBy("this")
  private void checkAdmission(NodeState node) {
    var primary = goal.primary().filter(_ -> !threads.isEmpty());
    if (primary.isEmpty()) {
      admission.suspend(Duration.ZERO);
    } else {
      admission.find(
          primary,
          HostClock.now(),
          () ->
              new PrimaryLogin(host)
                  .refusal(node.dynamic(), primary.get(), logins.usesLookupRole()));
    }
    problems.report(
        ADMISSION,
        admission
            .finding()
            .map(it ->
                ConditionCode.PGBOUNCER_LOCKED_OUT
                    .of(it)
                    .advise(PoolerAccess.advice(host.settings().connectAddress().host()))));
  }

  /** On a thread of its own, so that a hung disk does not delay the routing. */
  private void refreshLogins() {
    while (!Thread.currentThread().isInterrupted()) {
      logins.refresh();
      LockSupport.parkNanos(LOGINS_EVERY.toNanos());
    }
  }

  private void run(int index, Path socket, DatabaseList databases) {
    var home = host.resources().guardian();
    var holdFile =
        new HoldFile(
            home.controlDir().resolve("pgbouncer-hold" + holdSuffix(index, socket)),
            home.program().toAbsolutePath().resolveSibling("resume-pgbouncer"));
    try (var console = new ConsoleWork(host, socket, holdFile, logins, databases, () -> isCutOff)) {
      var state = console.initialState();
      var reported = state.report();
      report(index, reported);
      while (!Thread.currentThread().isInterrupted()) {
        switch (PoolerRules.next(state, goal, HostClock.now())) {
          case PoolerAction.Wait(var until) ->
              LockSupport.parkNanos(until.minus(HostClock.now()).toNanos());
          case PoolerAction.Work work -> {
            var result = console.perform(work);
            var before = state;
            state = PoolerRules.after(state, work, result, HostClock.now());
            state.routing().target().ifPresent(it -> targets.put(socket, it));
            var report =
                state
                    .report()
                    .with(logins.report(socket, settings.databases().values()))
                    .withBlockers(console.blockers())
                    .withProgram(logins.lastSeen(socket).map(LoginUpkeep.Seen::program));
            if (latest.filter(NodeState::isInMaintenance).isPresent()) {
              report = report.withClients(console.clients());
            }
            if (problems.about(ADMISSION).isPresent() || console.ignoresNewClients()) {
              report = report.lockedOut();
            }
            reportProblem(
                socket,
                problem(socket, state.routing())
                    .or(() ->
                        console.trouble().map(it -> "PgBouncer at %s %s".formatted(socket, it))));
            if (!report.equals(reported)) {
              reported = report;
              report(index, report);
            }
            log(
                socket,
                before,
                state,
                work instanceof PoolerAction.Resume && result instanceof PoolerResult.Done);
          }
        }
      }
    }
  }

  /** The cluster's sockets can change during a pause, which another process must not take over. */
  private String holdSuffix(int index, Path socket) {
    if (host.agent().pgBouncer().sockets().isEmpty()) {
      return "-%08x".formatted(socket.toString().hashCode());
    }
    return index == 0 ? "" : "-" + (index + 1);
  }

  private synchronized void reportProblem(Path socket, Optional<String> problem) {
    if (threads.stream().anyMatch(BackgroundTask::isCurrent)
        && !Thread.currentThread().isInterrupted()) {
      problems.report(ConditionCode.PGBOUNCER_FAILING, "pgbouncer " + socket, problem);
    }
  }

  private synchronized void report(int index, PoolerReport report) {
    if (threads.stream().noneMatch(BackgroundTask::isCurrent)) {
      return;
    }
    reports.set(index, report);
    publish();
  }

  private synchronized void publish() {
    var all = reports.stream().map(it -> isMisrouted ? it.lockedOut() : it).toList();
    inbox.send(now -> new NodeInput.PoolersReported(now, all));
  }

  private void log(Path socket, PoolerState before, PoolerState after, boolean isResumed) {
    var routing = after.routing();
    if (!routing.target().equals(before.routing().target())) {
      routing.target().ifPresent(it -> LOG.info("PgBouncer at {} routes to {}", socket, it));
    }
    if (isResumed && HostClock.now().compareTo(after.pause().deadline()) >= 0) {
      LOG.warn("resumed PgBouncer at {} without waiting any longer for a primary", socket);
    } else if (isResumed) {
      LOG.info("resumed PgBouncer at {}", socket);
    }
  }

  private Optional<String> problem(Path socket, PoolerState.Routing routing) {
    if (routing.failure().isPresent()) {
      return routing
          .failure()
          .map(it -> "could not control PgBouncer at %s: %s".formatted(socket, it));
    }

    return routing
        .primary()
        .filter(_ -> !routing.target().equals(routing.primary()))
        .map(it ->
            "could not point PgBouncer at %s to the primary %s. Its configuration must have \"%%include %s\". If a package upgrade has replaced the file, run `matriarch install` as root. Otherwise check its log, and reload it."
                .formatted(socket, it, DatabasesFile.of(host.agent()).path()));
  }

  /** A pause is left to the next agent, or to the script. */
  @Override
  public synchronized void close() {
    threads.forEach(BackgroundTask::interrupt);
    refreshing.ifPresent(BackgroundTask::interrupt);
  }
}
