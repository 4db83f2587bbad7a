package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.Mode;
import java.util.EnumSet;
import java.util.List;

/** The changes of leader that endanger the WAL archive. No seed changes them. */
final class ArchiveCases {
  static final List<Case> ALL =
      List.of(
          failover("last-commits", Load.IDLE, Condition.RESTORE_BEFORE_RETURN),
          failover(
              "failing-in-failover",
              Load.COMMITS,
              Condition.REPOSITORY_FAILING,
              Condition.BACKLOG,
              Condition.RESTORE_BEFORE_RETURN),
          switchover(
              "failing-in-switchover",
              Step.OLD_PRIMARY_FOLLOWS,
              Role.OLD_PRIMARY,
              Load.COMMITS,
              Condition.REPOSITORY_FAILING,
              Condition.BACKLOG,
              Condition.RESTORE_BEFORE_RETURN),
          // An idle cluster waits for the forecast, so the standbys know the backlog exactly.
          failover(
              "full-in-failover",
              Load.IDLE,
              Condition.REPOSITORY_FULL,
              Condition.RESTORE_BEFORE_RETURN),
          switchover(
              "full-in-switchover",
              Step.OLD_PRIMARY_FOLLOWS,
              Role.STANDBY,
              Load.COMMITS,
              Condition.REPOSITORY_FULL,
              Condition.BACKLOG,
              Condition.STANDBYS_LACK_BACKLOG),
          failover(
              "slow-in-failover",
              Load.COMMITS,
              Condition.REPOSITORY_SLOW,
              Condition.BACKLOG,
              Condition.RESTORE_BEFORE_RETURN),
          switchover(
              "slow-in-switchover",
              Step.OLD_PRIMARY_FOLLOWS,
              Role.STANDBY,
              Load.COMMITS,
              Condition.REPOSITORY_SLOW,
              Condition.BACKLOG),
          failover(
              "rewound-backlog",
              Load.IDLE,
              Condition.REPOSITORY_FAILING,
              Condition.BACKLOG,
              Condition.STANDBYS_LACK_BACKLOG),
          failover(
              "copied-wal",
              Load.IDLE,
              Condition.REPOSITORY_FAILING,
              Condition.NOFAILOVER,
              Condition.LAGGING_CANDIDATE,
              Condition.UNREACHABLE_SOURCE,
              Condition.RESTORE_BEFORE_RETURN),
          switchover(
              "two-promotions",
              Step.PROMOTION_REQUESTED,
              Role.NEW_PRIMARY,
              Load.IDLE,
              Condition.CUT_OFF_FIRST));

  private ArchiveCases() {}

  private static Case failover(String name, Load load, Condition... conditions) {
    return of(name, Procedure.FAILOVER, Step.PRIMARY_FAILED, Role.OLD_PRIMARY, load, conditions);
  }

  private static Case switchover(
      String name, Step step, Role victim, Load load, Condition... conditions) {
    return of(name, Procedure.SWITCHOVER, step, victim, load, conditions);
  }

  private static Case of(
      String name,
      Procedure procedure,
      Step step,
      Role victim,
      Load load,
      Condition... conditions) {
    return new Case(
        "archive/" + name,
        procedure,
        step,
        victim,
        Mode.QUORUM,
        load,
        2,
        EnumSet.of(Condition.REPOSITORY, conditions));
  }
}
