package dev.matriarch.protocol.condition;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The kinds of conditions, in the order in which they are shown: causes before consequences. Alerts
 * match the names. Each has a row in {@code docs/reference/conditions.md}, in the same order.
 */
public enum ConditionCode {
  // Causes of an outage.
  DISK_FULL(Severity.WARNING),
  DCS_QUOTA(Severity.WARNING),
  DCS_FAILING(Severity.WARNING),
  DATA_REJECTED(Severity.WARNING),
  PRIMARY_UNREACHABLE(Severity.ALARM),
  STANDBY_UNREACHABLE(Severity.WARNING),
  LOGINS_FAILING(Severity.WARNING),
  LOGIN_REFUSED(Severity.WARNING),
  OVERLOADED(Severity.WARNING),
  WRAPAROUND_REACHED(Severity.ALARM),
  WRAPAROUND_NEAR(Severity.WARNING),
  COMMITS_FAILING(Severity.ALARM),
  MEMBER_UNREACHABLE(Severity.WARNING),
  OPERATION_FAILED(Severity.WARNING),
  OPERATION_REFUSED(Severity.WARNING),
  PAUSED(Severity.WARNING),
  CLUSTER_STOPPED(Severity.WARNING),

  // Outages.
  NO_LEADER(Severity.ALARM),
  LEADER_NOT_READY(Severity.ALARM),
  SOURCE_NOT_REPLICATING(Severity.ALARM),

  // Causes of lost redundancy.
  CONFIGURATION_PROBLEM(Severity.WARNING),
  SETTING_REJECTED(Severity.WARNING),
  CERTIFICATE_PROBLEM(Severity.WARNING),
  MEMBERS_DIFFER(Severity.WARNING),
  COLLATION_CHANGED(Severity.WARNING),
  DAMAGED_PAGES(Severity.WARNING),
  ARCHIVE_FAILING(Severity.WARNING),
  SLOT_RETAINS_WAL(Severity.WARNING),
  DISK_LOW(Severity.WARNING),
  VOTER_DISK_SLOW(Severity.WARNING),
  REBUILD_WAITING(Severity.WARNING),
  AHEAD_OF_LEADER(Severity.WARNING),
  REBUILDING(Severity.WARNING),
  FOREIGN_STANDBY(Severity.WARNING),
  NOT_REPLICATING(Severity.WARNING),
  REPLICATION_LAG(Severity.WARNING),
  CANNOT_BE_PROMOTED(Severity.WARNING),
  REHEARSAL_FAILED(Severity.WARNING),
  REHEARSAL_PENDING(Severity.NOTE),
  NO_VOTE(Severity.WARNING),

  // Lost redundancy.
  SECOND_SITE_MISSING(Severity.WARNING),
  COMMITS_BLOCKED(Severity.ALARM),
  DEMOTION_WAITING(Severity.WARNING),
  QUORUM_AT_RISK(Severity.WARNING),
  NO_FAILOVER_CANDIDATE(Severity.WARNING),
  OLDER_PATRONI(Severity.WARNING),
  COMMITS_UNPROTECTED(Severity.WARNING),
  COMMIT_GUARD_MISSING(Severity.WARNING),

  // Failures of other services, often as a consequence.
  VIRTUAL_IP_FAILING(Severity.WARNING),
  PGBOUNCER_FAILING(Severity.WARNING),
  PGBOUNCER_LOCKED_OUT(Severity.WARNING),
  PGBOUNCER_LOGINS(Severity.WARNING),
  ROTATION_UNFINISHED(Severity.WARNING),
  REWIND_LOGIN_REFUSED(Severity.WARNING),
  REPLICATION_TLS(Severity.WARNING),
  UPSTREAM_UNUSABLE(Severity.WARNING),
  SLOT_LOST(Severity.WARNING),
  SLOT_FAILING(Severity.WARNING),
  UNARCHIVED_WAL_MISSING(Severity.WARNING),
  ARCHIVE_GAP(Severity.WARNING),
  UNARCHIVED_WAL(Severity.WARNING),
  FOREIGN_TIMELINE(Severity.WARNING),
  BACKUP_PROBLEM(Severity.WARNING),
  RESTORE_TEST_FAILED(Severity.WARNING),
  EVENT_COMMAND_FAILED(Severity.WARNING),
  TASK_FAILING(Severity.WARNING),

  // For information.
  PROCEDURE_RUNNING(Severity.NOTE),
  RESTORED_COPY(Severity.NOTE),
  RESTART_PENDING(Severity.NOTE),
  STANDBY_NAME_IN_DATA(Severity.NOTE),
  RESTART_SCHEDULED(Severity.NOTE),
  SWITCHOVER_SCHEDULED(Severity.NOTE),
  SITE_ESSENTIAL(Severity.NOTE);

  private static final Map<String, Integer> RANKS =
      Stream.of(values()).collect(Collectors.toUnmodifiableMap(ConditionCode::text, Enum::ordinal));

  private final String text = name().toLowerCase(Locale.ROOT);
  private final Severity severity;

  ConditionCode(Severity severity) {
    this.severity = severity;
  }

  public String text() {
    return text;
  }

  /** A condition with this code's usual severity. */
  public Condition of(String text) {
    return new Condition(
        text(), severity, Optional.empty(), "", text, Optional.empty(), Optional.empty());
  }

  /** The subject of the {@link #TASK_FAILING} of this task. */
  public static String subjectOfTask(String task) {
    return "task " + task;
  }

  /** The position of a code in this order. That of a newer agent comes last. */
  public static long rank(String code) {
    return RANKS.getOrDefault(code, RANKS.size());
  }
}
