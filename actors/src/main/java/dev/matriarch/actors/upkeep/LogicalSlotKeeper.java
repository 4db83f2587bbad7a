package dev.matriarch.actors.upkeep;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.SlotFiles;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.sql.LogicalSlots;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.CopyRestarts;
import dev.matriarch.protocol.slot.CreatedSlots;
import dev.matriarch.protocol.slot.LogicalPlan;
import dev.matriarch.protocol.slot.SlotView;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link LogicalPlan}, one at a time. Its steps can take minutes, so it runs apart
 * from the physical slots. Touched by the supervisor only.
 */
final class LogicalSlotKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(LogicalSlotKeeper.class);
  private static final Duration EVERY = Duration.ofSeconds(2);

  /** Each failure is also a line in PostgreSQL's log. */
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(10);

  /** A copy that waits for a restart must not come to need WAL that the standby has removed. */
  private static final Duration RESTAGE_AFTER = Duration.ofMinutes(1);

  private static final String SUBJECT = "logical slots";

  /** {@code leader} was the leader when the work began. */
  record Ended(Result result, Optional<NodeId> leader) implements JobReport.OfChores {}

  /** How a plan has ended. */
  record Result(List<String> failures, Optional<SlotFiles.Change> change) {}

  private final PostgresHost host;
  private final NodeInbox inbox;
  private final Consumer<JobReport> reports;
  private final Problems problems;
  private final Latest<Duration> stepTimeout = new Latest<>(LogicalSlots.TIMEOUT);
  private Set<String> copies;

  /** The slots that the next stop loads, or that the last one has loaded. */
  private Set<String> scheduled = Set.of();

  private Optional<Duration> stagedAt = Optional.empty();
  private List<String> obstacles = List.of();
  private Set<String> seen = Set.of();
  private List<String> failures = List.of();
  private boolean working;
  private Duration nextAt = Duration.ZERO;
  private Duration nextMarkAt = Duration.ZERO;
  private Optional<NodeId> leader = Optional.empty();
  private Optional<SlotFiles.Change> prepared = Optional.empty();
  private Optional<CopyRestarts.Need> need = Optional.empty();
  private Optional<Duration> restartedAt = Optional.empty();

  /**
   * Begins nothing yet.
   *
   * @param copies slots that the previous agent may have copied
   */
  LogicalSlotKeeper(
      PostgresHost host,
      NodeInbox inbox,
      Consumer<JobReport> reports,
      Problems problems,
      Set<String> copies) {
    this.host = host;
    this.inbox = inbox;
    this.reports = reports;
    this.problems = problems;
    this.copies = copies;
  }

  /** The file copies, which the next agent has to know as well. */
  Set<String> copies() {
    var names = new TreeSet<>(copies);
    names.addAll(scheduled);
    return names;
  }

  void look(NodeState node, Duration now) {
    if (!leader.equals(node.leader())) {
      leader = node.leader();
      need = Optional.empty();
      unstage();
    }
    var change = prepared;
    prepared = Optional.empty();
    var isDue = !working && now.compareTo(nextAt) >= 0;
    var isAvailable = node.postgres().status().isPresent() && node.work().isIdle();
    if (isAvailable && (isDue || change.isPresent())) {
      plan(node, change, now);
    }
  }

  /**
   * @param change what the last work has prepared for a restart
   */
  private void plan(NodeState node, Optional<SlotFiles.Change> change, Duration now) {
    var view = StandbyProvisions.slotView(node);
    seen = CreatedSlots.seen(view, seen);
    var plan = LogicalPlan.of(view, copies());
    copies = plan.copies();
    scheduled = scheduled.stream().filter(it -> !copies.contains(it)).collect(Collectors.toSet());
    var objection =
        CopyRestarts.objection(node.self(), node.members().all().values(), node.syncSet())
            .filter(_ -> plan.needsRestart() && !plan.isRestartRequested(node.dynamic().slots()));
    var postponement =
        CopyRestarts.postponement(restartedAt.map(now::minus)).filter(_ -> !plan.fetch().isEmpty());
    obstacles = obstacles(plan, node.self(), objection.or(() -> postponement));
    var wasNeeded = need.isPresent();
    need = CopyRestarts.Need.next(need, plan, view, now);
    if (need.isEmpty()) {
      var knowsLeadersSlots =
          view.streams() && view.leader().flatMap(MemberStatus::slots).isPresent();
      if (stagedAt.isPresent() && knowsLeadersSlots) {
        unstage();
      }
    } else if (wasNeeded && change.isPresent()) {
      stage(change.get(), now);
      if (objection.isEmpty() && isRestartDue(node, now)) {
        restart(change.get(), now);
      }
      return;
    }
    nextAt = now.plus(EVERY);
    var restarts = objection.isEmpty() && isRestartDue(node, now);
    var prepares = restarts || (plan.needsRestart() && !isStaged(plan, now));
    if (plan.steps().isEmpty() && !prepares) {
      report(List.of());
    } else if (view.place() != SlotView.Place.PRIMARY
        || (leads(node) && unmarked(node).isEmpty())) {
      begin(plan, node, view.leader().flatMap(MemberStatus::postgres).filter(_ -> prepares));
    }
  }

  /** The change of the record by which the leader notes that permanent slots exist. */
  Optional<RecordChange> mark(NodeState node, Duration now) {
    if (node.dynamic().slots().logical().isEmpty()
        || now.compareTo(nextMarkAt) < 0
        || !leads(node)) {
      return Optional.empty();
    }
    var names = unmarked(node);
    if (names.isEmpty()) {
      return Optional.empty();
    }
    nextMarkAt = now.plus(EVERY);
    var config = node.record().orElseThrow().config();
    var ttlMs = node.dynamic().ttl().toMillis();
    return Optional.of(
        new RecordChange.Configure(CreatedSlots.marked(config, names), ttlMs, Optional.of(config)));
  }

  private Set<String> unmarked(NodeState node) {
    var existing = CreatedSlots.seen(StandbyProvisions.slotView(node), seen);
    return CreatedSlots.unmarked(node.dynamic().slots(), existing::contains);
  }

  private static boolean leads(NodeState node) {
    return node.holdsLease()
        && node.record().flatMap(ClusterRecord::systemIdentifier).isPresent()
        && node.postgres().primary().filter(it -> it.timeline() == node.timeline()).isPresent();
  }

  private boolean isRestartDue(NodeState node, Duration now) {
    return node.tasks().asked().isEmpty()
        && need.filter(it ->
                CopyRestarts.isDue(
                    node.self(),
                    node.members().all().values(),
                    it.waited(now),
                    restartedAt.map(now::minus)))
            .isPresent();
  }

  /** Any restart then makes the change, also an operator's. */
  private void stage(SlotFiles.Change change, Duration now) {
    stagedAt = Optional.of(now);
    scheduled = change.add().stream().map(SlotFiles.Copy::name).collect(Collectors.toSet());
    host.resources().slotFiles().schedule(change);
  }

  private boolean isStaged(LogicalPlan plan, Duration now) {
    return scheduled.equals(plan.fetch())
        && stagedAt.filter(it -> now.minus(it).compareTo(RESTAGE_AFTER) < 0).isPresent();
  }

  private void unstage() {
    stagedAt = Optional.empty();
    host.resources().slotFiles().cancel();
  }

  private void restart(SlotFiles.Change change, Duration now) {
    var names = new TreeSet<>(change.remove());
    names.addAll(scheduled);
    LOG.info(
        "restarting the standby to update its copies of the logical replication slots {}",
        String.join(", ", names));
    restartedAt = Optional.of(now);
    stagedAt = Optional.empty(); // a requested restart keeps its change
    inbox.send(at -> new NodeInput.RestartNeeded(at, "its copies of logical slots have to change"));
  }

  /** What only an operator can resolve. */
  private List<String> obstacles(LogicalPlan plan, NodeId self, Optional<String> objection) {
    var found = new ArrayList<String>();
    for (var name : plan.occupied()) {
      found.add(
          "could not copy the logical replication slot %s: this standby has a slot of that name. Drop that slot here if no consumer reads it."
              .formatted(name));
    }
    objection
        .filter(_ -> stagedAt.isPresent())
        .ifPresent(it ->
            found.add(
                "needs a restart to copy the logical replication slots %s, and does not restart by itself because %s. Run: matriarch restart %s"
                    .formatted(String.join(", ", plan.fetch()), it, self)));
    return found;
  }

  /** With a {@code source} it also prepares the restart. */
  private void begin(LogicalPlan plan, NodeState node, Optional<Endpoint> source) {
    working = true;
    var dynamic = node.dynamic();
    var from = leader;
    Consumer<Result> ended = result -> reports.accept(new Ended(result, from));
    BlockingWork.start(
        "logical-slots",
        () -> {
          var failed = new ArrayList<String>();
          plan.steps().forEach(it -> take(it, failed));
          return new Result(
              failed,
              source.isPresent() ? prepare(plan, source.get(), dynamic, failed) : Optional.empty());
        },
        ended,
        e ->
            ended.accept(
                new Result(
                    List.of("could not copy the logical replication slots: " + e.getMessage()),
                    Optional.empty())));
  }

  private void take(LogicalPlan.Step step, List<String> failed) {
    if (new LogicalSlots(host.local(), stepTimeout).apply(step)
        instanceof Outcome.Failed(var reason)) {
      if (!(step instanceof LogicalPlan.Step.LogSnapshot)) { // it only saves time
        failed.add(reason);
      }
      return;
    }
    switch (step) {
      case LogicalPlan.Step.Create _ ->
          LOG.info("created the logical replication slot {}", step.name());
      case LogicalPlan.Step.Drop _ ->
          LOG.info(
              "dropped the logical replication slot {} on this standby, which no longer keeps it",
              step.name());
      case LogicalPlan.Step.Advance _, LogicalPlan.Step.LogSnapshot _ -> {}
    }
  }

  private Optional<SlotFiles.Change> prepare(
      LogicalPlan plan, Endpoint source, DynamicSettings dynamic, List<String> failed)
      throws SQLException, IOException {
    var settings = host.settings();
    var parameters = EffectiveParameters.of(dynamic, settings, host.agent().scope());
    var slotsMax =
        Math.toIntExact(
            Quantity.integer(parameters.getOrDefault("max_replication_slots", "")).orElse(0L));
    var primary =
        new LogicalSlots(
            PgConnection.to(source, EffectiveLogins.of(host.agent(), dynamic).rewind()));
    var usable = new ArrayList<SlotFiles.Copy>();
    for (var copy :
        plan.fetch().isEmpty() ? List.<SlotFiles.Copy>of() : primary.read(plan.fetch())) {
      new LogicalSlots(host.local())
          .obstacle(host.resources().slotFiles(), copy, slotsMax)
          .ifPresentOrElse(failed::add, () -> usable.add(copy));
    }
    return Optional.of(new SlotFiles.Change(usable, plan.discard(), slotsMax))
        .filter(it -> !it.add().isEmpty() || !it.remove().isEmpty());
  }

  void ended(Result result, Optional<NodeId> from, Duration now) {
    working = false;
    prepared = result.change().filter(_ -> from.equals(leader));
    if (!result.failures().isEmpty()) {
      nextAt = now.plus(AFTER_FAILURE);
    }
    report(result.failures());
  }

  private void report(List<String> failed) {
    var current = new ArrayList<>(failed);
    if (failed.isEmpty() && need.isPresent()) {
      current.addAll(host.resources().slotFiles().skipped());
    }
    current.addAll(obstacles);
    current.stream().filter(it -> !failures.contains(it)).forEach(LOG::warn);
    failures = current;
    problems.report(ConditionCode.SLOT_FAILING, SUBJECT, current.stream().findFirst());
  }
}
