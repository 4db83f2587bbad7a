package dev.matriarch.protocol.mode;

import static dev.matriarch.protocol.mode.Backend.ELECTION;
import static dev.matriarch.protocol.mode.Backend.ETCD;
import static dev.matriarch.protocol.mode.Mode.HANDED_BACK;
import static dev.matriarch.protocol.mode.Mode.HANDING_BACK;
import static dev.matriarch.protocol.mode.Mode.PAUSED;
import static dev.matriarch.protocol.mode.Mode.RUNNING;
import static dev.matriarch.protocol.mode.Mode.STOPPED;

import java.util.Optional;

/**
 * The table of an operator's requests to change the cluster. Each row has the first and the last
 * mode that allow the request, and its backend if only one does. Every other cell is refused, with
 * the way out. The manual has the same table.
 *
 * <p>An allowed request can still be refused by its own policy, as for a candidate that lags.
 */
public enum Request {
  PAUSE(RUNNING, RUNNING),
  RESUME(PAUSED, STOPPED),
  STOP(RUNNING, STOPPED),
  START(STOPPED, STOPPED),
  HAND_BACK(STOPPED, HANDED_BACK),
  /** A change of the dynamic configuration that keeps the mode. */
  CONFIGURE(RUNNING, HANDED_BACK),
  SWITCHOVER_TO_ANY(RUNNING, RUNNING),
  SWITCHOVER(RUNNING, PAUSED),
  /** A hand-back needs a leader for its second step, and admits only the last one. */
  FAILOVER(RUNNING, HANDING_BACK),
  SCHEDULE_SWITCHOVER(RUNNING, RUNNING),
  RESTART(RUNNING, PAUSED),
  SCHEDULE_RESTART(RUNNING, RUNNING),
  REINITIALIZE(RUNNING, PAUSED),
  CHANGE_MEMBERS(RUNNING, STOPPED),
  /** A demotion to a standby cluster, or a promotion from one. */
  CHANGE_ROLE(RUNNING, RUNNING),
  ROTATE_ROLES(RUNNING, RUNNING),
  UPGRADE(RUNNING, RUNNING, ELECTION),
  /**
   * A restore, or the revert of an upgrade. These three rows end the pause, which would start a
   * primary beside one that was handed back.
   */
  RESTORE(RUNNING, STOPPED, ELECTION),
  ACCEPT_DATA(PAUSED, STOPPED, ELECTION),
  RECOVER_MAJORITY(RUNNING, STOPPED, ELECTION),
  LEAVE_ETCD(RUNNING, RUNNING, ETCD);

  /** The refusal from the first step of a hand-back on. */
  public static final String BEING_HANDED_BACK =
      "the cluster is being handed back, and its last leader may be running without an agent. Run"
          + " `matriarch hand-back` on the remaining members.";

  private static final String STOP_FIRST =
      "the cluster is not stopped. Run `matriarch stop-cluster` first.";

  private final Mode first;
  private final Mode last;
  private final Optional<Backend> only;

  Request(Mode first, Mode last) {
    this(first, last, Optional.empty());
  }

  Request(Mode first, Mode last, Backend only) {
    this(first, last, Optional.of(only));
  }

  Request(Mode first, Mode last, Optional<Backend> only) {
    this.first = first;
    this.last = last;
    this.only = only;
  }

  /** The request that a change of the dynamic configuration amounts to. */
  public static Request between(Mode before, Mode after) {
    if (before == after) {
      return CONFIGURE;
    }
    return switch (after) {
      case RUNNING -> RESUME;
      case PAUSED -> PAUSE;
      case STOPPED -> STOP;
      case HANDING_BACK, HANDED_BACK -> HAND_BACK;
    };
  }

  /** Why this cell is refused, and what to do instead; empty if it is allowed. */
  public Optional<String> refusal(Mode mode, Backend backend) {
    // A cluster that is being handed back cannot leave etcd, as the backend's refusal advises.
    return mode.isHandingBack()
        ? refusal(mode).or(() -> refusal(backend))
        : refusal(backend).or(() -> refusal(mode));
  }

  /** For a row that both backends allow, or a caller that runs with only one. */
  public Optional<String> refusal(Mode mode) {
    if (mode.includes(first) && last.includes(mode)) {
      return Optional.empty();
    }
    return Optional.of(
        switch (mode) {
          case RUNNING -> whileRunning();
          case PAUSED -> whilePaused();
          case STOPPED -> whileStopped();
          case HANDING_BACK, HANDED_BACK -> BEING_HANDED_BACK;
        });
  }

  /** Why the backend refuses this request in every mode. */
  public Optional<String> refusal(Backend backend) {
    return only.filter(it -> it != backend)
        .map(_ ->
            switch (backend) {
              case ELECTION -> "the members elect their leader";
              case ETCD -> withEtcd();
            });
  }

  private String whileRunning() {
    return switch (this) {
      case START -> "the cluster is not stopped. See `matriarch list`.";
      case HAND_BACK -> STOP_FIRST;
      case ACCEPT_DATA -> "the cluster is not paused. Run `matriarch pause --wait` first.";
      default -> "the cluster is not paused";
    };
  }

  private String whilePaused() {
    return switch (this) {
      case PAUSE -> "the cluster is already paused";
      case START -> "the cluster is not stopped, but paused. Run `matriarch resume`.";
      case HAND_BACK -> STOP_FIRST;
      // These three are Patroni's texts, which scripts match.
      case SWITCHOVER_TO_ANY ->
          "Switchover is possible only to a specific candidate in a paused state";
      case SCHEDULE_SWITCHOVER -> "Can't schedule switchover in the paused state";
      case SCHEDULE_RESTART -> "Can't schedule restart in the paused state";
      default -> "the cluster is paused. Run `matriarch resume` first.";
    };
  }

  private String whileStopped() {
    return this == PAUSE
        ? "the cluster is already paused, and stopped. `matriarch start-cluster` ends both."
        : "the cluster is stopped. Run `matriarch start-cluster` first.";
  }

  private String withEtcd() {
    return this == RECOVER_MAJORITY
        ? "the cluster uses etcd, so its members have no votes. Restore the quorum of etcd."
        : "the data cannot be replaced while the cluster uses etcd. Run `matriarch leave-etcd`"
            + " first, or create a new cluster: from a backup with `matriarch init --from-backup`,"
            + " or from the new data after `patronictl remove`.";
  }
}
