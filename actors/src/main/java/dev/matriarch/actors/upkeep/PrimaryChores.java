package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.sql.Checkpoint;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.SlotPlan;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background jobs on a running PostgreSQL: the checkpoint after a promotion, which pg_rewind on
 * other members needs, the exact fork for the history, the agent's roles, and the replication
 * slots. Each runs in the background, and never overlaps with itself.
 */
public final class PrimaryChores {
  private static final Logger LOG = LoggerFactory.getLogger(PrimaryChores.class);
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSxxx", Locale.ROOT);
  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofHours(1);
  private static final Duration CHECKPOINT_AGAIN = Duration.ofSeconds(2);
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration EVERY = Duration.ofSeconds(2);

  private static final String CREATE_ROLES = "create the agent's roles";
  private static final String UPDATE_SLOTS = "update the replication slots";
  private static final String CHECKPOINT = "run the checkpoint after the promotion";

  /** How a piece of work ended. */
  sealed interface Report extends JobReport.OfChores {
    /** The primary of {@code timeline} has checkpointed. */
    record Checkpointed(int timeline, boolean done) implements Report {}

    /** The members' slots were updated as far as possible. */
    record SlotsDone() implements Report {}

    record RolesDone(int timeline, boolean done) implements Report {}
  }

  private final PostgresHost host;
  private final Problems problems;
  private final Consumer<JobReport> reports;
  private final SlotNotes notes;
  private final SlotKeeper slots;
  private final RetentionKeeper retention;
  private final LookupRoleWatch lookupRole;
  private final LogicalSlotKeeper logicalSlots;
  private Optional<Integer> checkpointed = Optional.empty();
  private Optional<Integer> rolesMadeOn = Optional.empty();
  private boolean checkpointing;
  private boolean makingRoles;
  private boolean hasTriedRoles;
  private boolean rehearsed;

  /** Whether the data was just initialized or adopted, so that its roles have yet to be created. */
  private boolean adopting;

  private Duration rolesAt = Duration.ZERO;
  private Duration nextCheckpointAt = Duration.ZERO;

  public PrimaryChores(
      PostgresHost host,
      NodeInbox inbox,
      Consumer<JobReport> reports,
      Problems problems,
      Duration now) {
    this.host = host;
    this.problems = problems;
    this.reports = reports;
    lookupRole = new LookupRoleWatch(host, problems);
    notes = new SlotNotes(host.resources().guardian().controlDir(), problems);
    slots =
        new SlotKeeper(notes.names(), now, problems, it -> LOG.warn("replication slots: {}", it));
    retention = new RetentionKeeper(host, problems);
    logicalSlots = new LogicalSlotKeeper(host, inbox, reports, problems, notes.names());
  }

  /** The change of the record that notes new permanent logical slots, if one is due. */
  public Optional<RecordChange> createdSlots(NodeState node, Duration now) {
    return logicalSlots.mark(node, now);
  }

  /**
   * Whether others can replicate from this server. A primary needs a checkpoint on its timeline,
   * the members' slots and, if it was just adopted, the roles. A standby needs only the slots.
   */
  public boolean isReady() {
    return slots.areReadyOnStandby()
        || (checkpointed.isPresent()
            && checkpointed.equals(slots.madeOn())
            && (!adopting || hasTriedRoles));
  }

  public void onReport(JobReport.OfChores report, Duration now) {
    switch (report) {
      case Report own -> done(own);
      case LogicalSlotKeeper.Ended(var result, var leader) ->
          logicalSlots.ended(result, leader, now);
    }
  }

  private void done(Report report) {
    switch (report) {
      case Report.Checkpointed(var timeline, var done) -> {
        checkpointing = false;
        checkpointed = done ? Optional.of(timeline) : Optional.empty();
        nextCheckpointAt = done ? Duration.ZERO : nextCheckpointAt;
      }
      case Report.SlotsDone() -> slots.done();
      case Report.RolesDone(var timeline, var done) -> {
        makingRoles = false;
        hasTriedRoles = true;
        adopting = adopting && !done;
        rolesMadeOn = Optional.of(timeline).filter(_ -> done);
      }
    }
  }

  /** Begins what is due. */
  public void look(NodeState node, Duration now) {
    slots.look(node, now).ifPresent(this::apply);
    retention.look(node, now);
    logicalSlots.look(node, now);
    lookupRole.look(node, checkpointed.isPresent() && checkpointed.equals(rolesMadeOn), now);
    var status = node.postgres().status();
    if (status.isEmpty()) {
      checkpointed = Optional.empty();
      notes.suspend();
      return;
    }
    var own = new TreeSet<>(slots.ofMembers());
    own.addAll(logicalSlots.copies());
    notes.look(own, now);
    switch (status.get().role()) {
      case InstanceStatus.Primary(var timeline, _, _) -> {
        if (!checkpointed.equals(Optional.of(timeline))) {
          checkpointed = Optional.empty();
          if (!node.awaitsFirstStandby(now)) {
            checkpoint(timeline, now);
          }
        }
        if (node.lease() instanceof LeaseView.Mine mine && mine.record().timeline() == timeline) {
          adopting = adopting || mine.record().systemIdentifier().isEmpty();
          if (node.work().isIdle()) {
            makeRoles(node, timeline, now);
          }
          rehearseStart(node.dynamic());
        }
      }
      case InstanceStatus.Standby _ -> checkpointed = Optional.empty();
    }
  }

  /** Runs once, after the work that clients wait for. */
  private void rehearseStart(DynamicSettings dynamic) {
    if (!rehearsed && isReady()) {
      rehearsed = true;
      BackgroundTask.start("rehearsal", () -> host.rehearseStart(dynamic));
    }
  }

  /**
   * Creates the agent's roles. The agent that bootstrapped the cluster may have stopped before
   * doing so, and an adopted server or a promoted standby cluster may never have had them. Missing
   * roles are therefore also created once on each timeline.
   */
  private void makeRoles(NodeState node, int timeline, Duration now) {
    if (makingRoles || now.minus(rolesAt).compareTo(EVERY) < 0) {
      return;
    }
    var isNew =
        adopting
            || host.resources().mark().isOf(RebuildMark.Work.INITDB)
            || host.resources().mark().isOf(RebuildMark.Work.RESTORED);
    var isUnchecked =
        checkpointed.isPresent()
            && !checkpointed.equals(rolesMadeOn)
            && !node.isPaused()
            && !node.isForeign(node.instance(now));
    if (!isNew && !isUnchecked) {
      return;
    }
    makingRoles = true;
    rolesAt = now;
    BlockingWork.start(
        "roles",
        () -> {
          var made = isNew ? host.createRoles() : createMissingRoles();
          if (made instanceof Outcome.Failed(var reason)) {
            LOG.warn("could not create the agent's roles: {}", reason);
            problems.retrying(CREATE_ROLES, reason);
          }
          return new Report.RolesDone(timeline, made instanceof Outcome.Done);
        },
        reports,
        e -> failed(CREATE_ROLES, e, new Report.RolesDone(timeline, false)));
  }

  private Outcome createMissingRoles() throws SQLException {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, STATEMENT_TIMEOUT)) {
      return Roles.createMissing(connection, host.settings());
    }
  }

  /**
   * Runs a checkpoint unless the timeline already has one, as after crash recovery. A failing
   * checkpoint can crash the server, for example on a full disk.
   */
  private void checkpoint(int timeline, Duration now) {
    if (checkpointing || now.compareTo(nextCheckpointAt) < 0) {
      return;
    }
    checkpointing = true;
    nextCheckpointAt = now.plus(CHECKPOINT_AGAIN);
    BlockingWork.start(
        "checkpoint",
        () -> {
          try (var connection = host.local().open(PgConnection.SHORT_JOB, CHECKPOINT_TIMEOUT)) {
            if (!Checkpoint.isOn(connection, timeline)
                && Checkpoint.run(connection, CHECKPOINT_TIMEOUT)
                    instanceof Outcome.Failed(var reason)) {
              problems.retrying(CHECKPOINT, reason);
              return new Report.Checkpointed(timeline, false);
            }
            return new Report.Checkpointed(timeline, true);
          }
        },
        reports,
        e -> failed(CHECKPOINT, e, new Report.Checkpointed(timeline, false)));
  }

  private void apply(SlotPlan plan) {
    BlockingWork.start(
        "slots",
        () -> {
          try (var connection = host.local().open(PgConnection.SHORT_JOB, STATEMENT_TIMEOUT)) {
            if (MemberSlots.apply(connection, plan) instanceof Outcome.Failed(var reason)) {
              LOG.warn("replication slots: {}", reason);
              problems.retrying(UPDATE_SLOTS, reason);
            }
          }
          return new Report.SlotsDone();
        },
        reports,
        e -> failed(UPDATE_SLOTS, e, new Report.SlotsDone()));
  }

  /** An SQL error is expected and retried. Anything else is a bug in the agent. */
  private void failed(String what, Throwable e, Report report) {
    if (e instanceof SQLException) {
      LOG.info("could not {} yet: {}", what, e.getMessage());
    } else {
      LOG.warn("could not {}", what, e);
    }
    problems.retrying(what, e.toString());
    reports.accept(report);
  }

  /** Where {@code timeline} began: by its history file, or else at {@code planned}. */
  public Optional<RecordChange> fork(int timeline, Optional<Lsn> planned) {
    var forks = forks(timeline);
    var fork = forks.isEmpty() ? planned : Optional.of(forks.lastEntry().getValue());
    planned
        .flatMap(elected -> fork.map(it -> it.bytesBehind(elected)))
        .filter(it -> it > 0)
        .ifPresent(it ->
            LOG.warn(
                "timeline {} begins {} bytes before the position with which this member was"
                    + " elected; that WAL was incomplete or has been lost",
                timeline,
                it));
    var at = OffsetDateTime.now(ZoneOffset.UTC).format(TIMESTAMP);
    return fork.map(it -> new RecordChange.Forked(timeline, it, at, forks));
  }

  /** The fork of each ancestor timeline. Empty until PostgreSQL has written the history file. */
  private SortedMap<Integer, Lsn> forks(int timeline) {
    var forks = new TreeMap<Integer, Lsn>();
    TimelineFiles.history(host.dataDir(), timeline)
        .ifPresent(all -> all.ancestors().forEach(it -> forks.put(it.timeline(), it.forkLsn())));
    return forks;
  }
}
