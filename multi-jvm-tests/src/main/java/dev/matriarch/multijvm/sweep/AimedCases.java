package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.Mode;
import java.util.List;
import java.util.Set;

/** The cases that no seed changes. Their order lets most of them share a cluster. */
final class AimedCases {
  /** Cases that once lost commits or left no primary. */
  static final List<Case> REGRESSIONS =
      List.of(
          new Case(
              "aimed/unfinished-segment",
              Procedure.SWITCHOVER,
              Step.FIRST_BYTES,
              Role.NEW_PRIMARY,
              Mode.QUORUM,
              Load.IDLE,
              12,
              Set.of(Condition.SLOW_LINK, Condition.CHECKPOINT)),
          new Case(
              "aimed/replay-backlog",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.QUORUM,
              Load.BULK,
              14,
              Set.of(Condition.SLOW_REPLAY, Condition.NOFAILOVER)),
          new Case(
              "aimed/split-record",
              Procedure.FAILOVER,
              Step.FIRST_COMMIT,
              Role.NEW_PRIMARY,
              Mode.STRICT,
              Load.SPLIT_RECORD,
              12,
              Set.of(Condition.SLOW_LINK, Condition.CHECKPOINT)),
          new Case(
              "aimed/overflowed-snapshot",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.ALL,
              Mode.QUORUM,
              Load.SUBTRANSACTIONS,
              1,
              Set.of()));

  /** Repairs and operators' actions on three members. */
  static final List<Case> OPERATIONS =
      List.of(
          aimed(
                  "adoption/primary-lost",
                  Procedure.ADOPTION,
                  Step.ADOPTED,
                  Role.PRIMARY,
                  Mode.QUORUM,
                  Load.COMMITS)
              .limitedBy(Limitation.NO_CLONE_YET),
          aimed(
              "adoption/host-absent",
              Procedure.ADOPTION,
              Step.AGENT_STARTED,
              Role.STANDBY,
              Mode.QUORUM,
              Load.COMMITS),
          aimed(
              "by-hand/ran-as-primary",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.QUORUM,
              Load.IDLE,
              Condition.RAN_AS_PRIMARY),
          aimed(
              "by-hand/copied-standby",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.STRICT,
              Load.IDLE,
              Condition.COPIED_STANDBY),
          aimed(
              "by-hand/forced-failover",
              Procedure.FORCED_FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.STRICT,
              Load.IDLE,
              Condition.LAGGING_CANDIDATE),
          aimed(
              "second-failure/rewind",
              Procedure.EARLY_REJOIN,
              Step.REWIND_COPYING,
              Role.PRIMARY,
              Mode.STRICT,
              Load.IDLE,
              Condition.LAGGING_STANDBY),
          aimed(
              "forecast/unreachable-standby",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.QUORUM,
              Load.IDLE,
              Condition.UNREACHABLE_STANDBY),
          aimed(
              "replace/leader-lost",
              Procedure.REPLACEMENT,
              Step.VOTE_GRANTED,
              Role.PRIMARY,
              Mode.QUORUM,
              Load.COMMITS),
          aimed(
              "etcd/nofailover-ahead",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.QUORUM,
              Load.IDLE,
              Condition.ETCD,
              Condition.NOFAILOVER,
              Condition.LAGGING_CANDIDATE),
          aimed(
              "etcd/successor-lost",
              Procedure.SWITCHOVER,
              Step.PROMOTION_REQUESTED,
              Role.NEW_PRIMARY,
              Mode.ON,
              Load.IDLE,
              Condition.ETCD));

  /** Five members, two with a witness, and three with a backup repository. */
  static final List<Case> OTHER_CLUSTERS =
      List.of(
          aimed(
              "five/two-leaders-lost",
              Procedure.FAILOVER,
              Step.PROMOTED,
              Role.NEW_PRIMARY,
              Mode.STRICT,
              Load.IDLE,
              Condition.FIVE_MEMBERS),
          aimed(
              "five/all-in-switchover",
              Procedure.SWITCHOVER,
              Step.ELECTED,
              Role.ALL,
              Mode.QUORUM,
              Load.COMMITS,
              Condition.FIVE_MEMBERS,
              Condition.UNSYNCED_LOST),
          aimed(
              "witness/leader-lost",
              Procedure.FAILOVER,
              Step.PRIMARY_FAILED,
              Role.OLD_PRIMARY,
              Mode.QUORUM,
              Load.IDLE,
              Condition.WITNESS),
          aimed(
              "witness/lost-in-election",
              Procedure.FAILOVER,
              Step.FENCED,
              Role.WITNESS,
              Mode.QUORUM,
              Load.COMMITS,
              Condition.WITNESS),
          aimed(
              "witness/before-rewind",
              Procedure.EARLY_REJOIN,
              Step.AGENT_STARTED,
              Role.PRIMARY,
              Mode.STRICT,
              Load.IDLE,
              Condition.WITNESS),
          aimed(
                  "witness/in-rewind",
                  Procedure.EARLY_REJOIN,
                  Step.REWIND_COPYING,
                  Role.PRIMARY,
                  Mode.STRICT,
                  Load.IDLE,
                  Condition.WITNESS)
              .limitedBy(Limitation.REWIND_OF_ONLY_STANDBY),
          aimed(
              "delta/member-lost",
              Procedure.DELTA,
              Step.OVERWRITING,
              Role.JOINER,
              Mode.QUORUM,
              Load.COMMITS,
              Condition.UNSYNCED_LOST),
          aimed(
              "delta/leader-lost",
              Procedure.DELTA,
              Step.OVERWRITING,
              Role.PRIMARY,
              Mode.STRICT,
              Load.IDLE,
              Condition.LAGGING_STANDBY),
          aimed(
              "cutover/leader-lost-in-pause",
              Procedure.CUTOVER,
              Step.REPLACING,
              Role.PRIMARY,
              Mode.QUORUM,
              Load.IDLE),
          aimed(
              "cutover/standby-lost",
              Procedure.CUTOVER,
              Step.REPLACING,
              Role.STANDBY,
              Mode.QUORUM,
              Load.IDLE),
          aimed(
                  "cutover/leader-lost-in-clone",
                  Procedure.CUTOVER,
                  Step.CLONE_STARTED,
                  Role.PRIMARY,
                  Mode.QUORUM,
                  Load.IDLE)
              .limitedBy(Limitation.NO_CLONE_YET));

  private AimedCases() {}

  private static Case aimed(
      String name,
      Procedure procedure,
      Step step,
      Role victim,
      Mode mode,
      Load load,
      Condition... conditions) {
    return new Case(name, procedure, step, victim, mode, load, 2, Set.of(conditions));
  }
}
