package dev.matriarch.protocol.operator.request;

import java.util.List;
import java.util.Optional;

/** One step of {@code matriarch upgrade}. The agent that receives it carries it out. */
public sealed interface UpgradeRequest extends OperatorRequest {
  /**
   * What the operator has chosen.
   *
   * @param keep the name of a member, or {@link #KEEP_NONE}; empty: the agent chooses one
   * @param losesLogical logical replication slots and the state of subscriptions may be lost
   */
  record Options(int to, Optional<String> keep, long maxOutageSeconds, boolean losesLogical) {
    public static final String KEEP_NONE = "none";
    public static final long DEFAULT_OUTAGE_SECONDS = 300;
    public static final long OUTAGE_SECONDS_MAX = 86_400;
  }

  /**
   * Begins to check all members, on the leader.
   *
   * @param isConfirmed the upgrade follows if there is no problem
   */
  record Check(Options options, boolean isConfirmed) implements UpgradeRequest {}

  /** Begins the upgrade that was checked. */
  record Confirm(String id) implements UpgradeRequest {}

  record Status() implements UpgradeRequest {}

  record Abort() implements UpgradeRequest {}

  /** Makes the old data of this member, which the upgrade has kept, the cluster's data again. */
  record Revert(String id) implements UpgradeRequest {}

  /** Lists the data directories of earlier versions on this member. */
  record Replaced() implements UpgradeRequest {}

  /** Deletes those of them that the operator has named. */
  record Finish(List<String> directories) implements UpgradeRequest {
    public Finish {
      directories = List.copyOf(directories);
    }
  }
}
