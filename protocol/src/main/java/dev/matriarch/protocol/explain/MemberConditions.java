package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.PinnedData;
import dev.matriarch.protocol.postgres.LimitParameters;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.response.ValueChange;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The conditions of one reachable member: those that it reports, and those that its status shows.
 */
final class MemberConditions {
  static final String RECREATE_SLOT = "Recreate the slot and reinitialize its consumer";

  private static final long INACTIVE_SLOT_MAX_BYTES = 1L << 30;
  private static final long LAG_MAX_BYTES = 256L << 20;
  private static final Set<ConditionCode> EXPLAINED_BY_LOG =
      Set.of(
          ConditionCode.COMMITS_FAILING,
          ConditionCode.OPERATION_FAILED,
          ConditionCode.SOURCE_NOT_REPLICATING,
          ConditionCode.ARCHIVE_FAILING,
          ConditionCode.NOT_REPLICATING);

  private final ExplanationFacts cluster;
  private final MemberStatus status;
  private final List<Condition> found = new ArrayList<>();

  private MemberConditions(ExplanationFacts cluster, MemberStatus status) {
    this.cluster = cluster;
    this.status = status;
  }

  static List<Condition> of(ExplanationFacts cluster, MemberStatus status) {
    var all = new MemberConditions(cluster, status);
    status.conditions().ifPresent(it -> it.forEach(all::quote));
    if (cluster.leads(status.node())) {
      all.leader();
    } else if (status.postgres().isPresent()) {
      all.follower();
      all.promotion();
    }
    all.disk();
    all.slots();
    all.agent();
    return all.found.stream().map(all::withLog).toList();
  }

  private Condition withLog(Condition condition) {
    return status
        .serverLog()
        .filter(_ -> EXPLAINED_BY_LOG.stream().anyMatch(condition::has))
        .map("PostgreSQL's log is "::concat)
        .map(log -> condition.advise(log + condition.advice().map(". "::concat).orElse("")))
        .orElse(condition);
  }

  private void leader() {
    var isStandbyCluster = cluster.record().filter(ClusterRecord::followsSource).isPresent();
    if (status.role() == PgRole.STANDBY_LEADER && ExplanationFacts.runs(status)) {
      source(isStandbyCluster);
      return;
    }
    status
        .trouble()
        .map(ConditionCode.COMMITS_FAILING::of)
        .ifPresent(it -> quote(it.advise("Check its disk and its PostgreSQL log")));
    if (!ExplanationFacts.serves(status) && !cluster.view().pause()) {
      var text =
          isStandbyCluster
              ? "is the leader, but PostgreSQL is not running as a standby yet"
              : "is the leader, but does not accept writes" + (isFailing() ? "" : " yet");
      var megabytes = status.toReplay() >> 20;
      add(
          ConditionCode.LEADER_NOT_READY.of(
              megabytes > 0
                  ? "%s: it has %d MB of WAL left to replay".formatted(text, megabytes)
                  : text));
    }
  }

  /** Whether waiting may not help. */
  private boolean isFailing() {
    return found.stream()
        .anyMatch(
            it -> it.has(ConditionCode.COMMITS_FAILING) || it.has(ConditionCode.OPERATION_FAILED));
  }

  private void source(boolean isStandbyCluster) {
    if (!isStandbyCluster) {
      add(
          ConditionCode.DEMOTION_WAITING
              .of("is demoted, and waits for the synchronous standbys to receive all WAL")
              .advise("Start them. To continue without them, set synchronous_mode to off"));
    } else if (!status.replicates() || status.trouble().isPresent()) {
      add(
          ConditionCode.SOURCE_NOT_REPLICATING
              .of(
                  "is not replicating from the source cluster"
                      + status.trouble().map(": "::concat).orElse(""))
              .advise("Check the source. If it is lost for good, run: matriarch promote-cluster"));
    }
  }

  private void follower() {
    if (status.awaitsRebuild().isPresent() || PinnedData.isAwaitedBy(status)) {
      return; // its own condition says why PostgreSQL is stopped
    }
    var details = "For details, run: matriarch explain " + status.node();
    if (status.rebuilding().isPresent()) {
      rebuilding(status.rebuilding().get());
    } else if (found.stream().anyMatch(it -> it.has(ConditionCode.AHEAD_OF_LEADER))) {
      add(ConditionCode.NOT_REPLICATING.of("is not replicating, because its WAL has diverged"));
    } else if (status.trouble().isPresent()) {
      quote(ConditionCode.NOT_REPLICATING.of(status.trouble().get()).advise(details));
    } else if (!ExplanationFacts.runs(status)) {
      add(
          ConditionCode.NOT_REPLICATING
              .of("is not replicating (PostgreSQL state: %s)".formatted(status.state().text()))
              .advise(
                  cluster
                      .unmanaged(status)
                      .map("The agent does not start PostgreSQL while "::concat)
                      .orElse(
                          "The agent restarts PostgreSQL automatically. If that fails, check the"
                              + " agent's log")));
    } else if (!ExplanationFacts.streams(status) && !status.replicates()) {
      // An agent without a session does not know.
      if (found.stream().noneMatch(it -> it.has(ConditionCode.LOGIN_REFUSED))) {
        add(ConditionCode.NOT_REPLICATING.of("is not streaming").advise(details));
      }
    } else if (status.streams()) {
      status
          .received()
          .flatMap(it -> status.leaderEnd().map(it::bytesBehind))
          .filter(it -> it > LAG_MAX_BYTES)
          .map(it ->
              ConditionCode.REPLICATION_LAG.of("has a receive lag of %d MB".formatted(it >> 20)))
          .ifPresent(it -> add(it.advise("Check its network and its disk")));
    }
  }

  private void rebuilding(Rebuilding work) {
    var progress = work.amount().isKnown() ? ", " + work.amount().text() : "";
    add(
        ConditionCode.REBUILDING.of(
            "is being %s%s: %s".formatted(work.action(), progress, work.because())));
  }

  private void promotion() {
    status
        .ability()
        .flatMap(Ability::obstacle)
        .filter(_ -> status.streams() && status.tags().mayLead())
        .ifPresent(it -> add(ConditionCode.CANNOT_BE_PROMOTED.of("cannot be promoted: " + it)));
    var failure = status.rehearsal().flatMap(Rehearsal::failure);
    if (failure.isPresent()) {
      add(
          ConditionCode.REHEARSAL_FAILED
              .of(failure.get())
              .advise(
                  failure.get().contains("password authentication failed")
                      ? "If the password was changed in PostgreSQL, as by loading the output of"
                          + " pg_dumpall, run: matriarch password rotate all"
                      : "Fix the cause. The agent repeats the failover rehearsal every few"
                          + " seconds"));
    } else if (status.streams() && RehearsalReasons.isRunningUnrehearsed(cluster, status)) {
      add(ConditionCode.REHEARSAL_PENDING.of(RehearsalReasons.PENDING));
    }
  }

  /** Checks only running members, because the free space may not have been measured before. */
  private void disk() {
    if (ExplanationFacts.runs(status)
        && status.ability().filter(it -> !it.roomForWal() && it.hindrances().isEmpty()).isPresent()
        && found.stream()
            .noneMatch(it -> it.has(ConditionCode.DISK_FULL) || it.has(ConditionCode.DISK_LOW))) {
      add(
          ConditionCode.DISK_LOW
              .of("is low on disk space: fewer than 16 more WAL segments fit")
              .advise("Free up space on the file system that contains pg_wal"));
    }
  }

  private void slots() {
    var own =
        cluster.isSelf(status.node())
            ? cluster.view().detail().slots()
            : status.slots().map(SlotReport::slots).orElse(List.of());
    var originals =
        cluster
            .leader()
            .filter(it -> !it.equals(status.node()))
            .flatMap(cluster::status)
            .flatMap(MemberStatus::slots)
            .stream()
            .flatMap(it -> it.slots().stream())
            .map(ReplicationSlot::name)
            .collect(Collectors.toSet());
    own.stream().filter(slot -> !originals.contains(slot.name())).forEach(this::slot);
    var conflicts = ReplicationSlot.CONFLICT_DETECTION;
    if (status.role().isStandby() && own.stream().anyMatch(it -> it.name().equals(conflicts))) {
      add(
          ConditionCode.SLOT_FAILING
              .of(
                  "still has replication slot %s, which can hold back vacuum on the primary"
                      .formatted(conflicts))
              .advise("Run: matriarch restart " + status.node())
              .withSubject(conflicts));
    }
  }

  private void slot(ReplicationSlot slot) {
    var name = slot.name();
    var retained = SlotOverview.retainedBytes(slot, status);
    if (slot.lost()) {
      add(
          ConditionCode.SLOT_LOST
              .of("has removed WAL that replication slot %s requires".formatted(name))
              .advise(RECREATE_SLOT)
              .withSubject(name));
    } else if (!slot.active() && retained > INACTIVE_SLOT_MAX_BYTES) {
      add(
          ConditionCode.SLOT_RETAINS_WAL
              .of(
                  "retains %d GB of WAL for inactive replication slot %s"
                      .formatted(retained >> 30, name))
              .advise(
                  "Reconnect its consumer. Only if that is gone for good, run: SELECT pg_drop_replication_slot('%s')"
                      .formatted(name))
              .withSubject(name));
    }
  }

  private void agent() {
    status
        .procedure()
        .map(Procedure::describe)
        .map(ConditionCode.PROCEDURE_RUNNING::of)
        .ifPresent(this::add);
    if (cluster.view().lacksVote(status)
        && found.stream().noneMatch(it -> it.has(ConditionCode.NO_VOTE))) {
      add(
          ConditionCode.NO_VOTE
              .of("has no vote")
              .advise(
                  status.isMute()
                      ? "Its agent cannot use voter.json. Check its disk, and see its log"
                      : "The leader gives a new member its vote within seconds. Otherwise check"
                          + " that the member's agent and the leader's can reach each other, and"
                          + " see their logs"));
    }
    OlderPatroni.risk(cluster, status)
        .map("can lose acknowledged commits if it is promoted: "::concat)
        .ifPresent(it -> add(ConditionCode.OLDER_PATRONI.of(it).advise(OlderPatroni.ADVICE)));
    if (status.pendingRestart()) {
      add(
          ConditionCode.RESTART_PENDING
              .of("has a pending restart" + parameters())
              .advise(leaderFirst().orElse("") + "Run: matriarch restart " + restartArguments()));
    }
    if (status.scheduledRestart().isPresent()) {
      add(ConditionCode.RESTART_SCHEDULED.of("has a scheduled restart"));
    }
  }

  /** A standby's restart does not lower a limit that the primary still has. */
  private Optional<String> leaderFirst() {
    return cluster
        .leader()
        .filter(it -> !it.equals(status.node()))
        .flatMap(cluster::status)
        .filter(ExplanationFacts::isPrimary)
        .filter(leader ->
            ValueChange.pendingOn(leader).entrySet().stream()
                .anyMatch(
                    it -> LimitParameters.contains(it.getKey()) && it.getValue().isDecrease()))
        .map(it ->
            "A lower limit applies only after the leader %s has been restarted. "
                .formatted(it.node()));
  }

  /** A rolling restart needs streaming standbys, which an adopted server may not have before. */
  private String restartArguments() {
    return cluster.view().members().values().stream().filter(MemberStatus::pendingRestart).count()
            > 1
        ? "--rolling --pending"
        : cluster.view().scope() + " " + status.node();
  }

  private String parameters() {
    return status
        .pendingParameters()
        .map(all ->
            all.stream().map(PendingParameter::name).collect(Collectors.joining(", ", ": ", "")))
        .orElse("");
  }

  private void add(Condition condition) {
    found.add(condition.about(status.node()));
  }

  private void quote(Condition condition) {
    found.add(condition.reportedBy(status.node()));
  }
}
