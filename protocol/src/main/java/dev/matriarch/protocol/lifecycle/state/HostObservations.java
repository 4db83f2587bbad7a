package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncView;
import java.util.List;
import java.util.Optional;

/**
 * What the agent reads without blocking, immediately before each decision.
 *
 * @param tags from the agent's configuration file
 * @param commitConnected whether the current commit attempt has opened its connection
 * @param storeFailure why calls to etcd fail, if they do
 * @param duties the last results of the checks of this host
 * @param archivedTimeline the highest timeline that another server has begun in the WAL archive, or
 *     0
 * @param repositoryCommand the {@code restore_command} with which the standby is to catch up from
 *     the backup repository
 */
public record HostObservations(
    Guardian guardian,
    Sync sync,
    Tags tags,
    boolean commitConnected,
    Optional<String> storeFailure,
    PrimaryDuties duties,
    int archivedTimeline,
    Optional<String> repositoryCommand) {
  static final HostObservations NONE =
      new HostObservations(
          Guardian.ABSENT,
          Sync.UNKNOWN,
          Tags.NONE,
          false,
          Optional.empty(),
          PrimaryDuties.NONE,
          0,
          Optional.empty());

  /**
   * The guardian process.
   *
   * @param protects whether it is present, and holds the watchdog device if one is required
   * @param obstacle why the clock or the watchdog forbids this node to lead
   */
  public record Guardian(
      boolean present,
      boolean protects,
      HaView.GuardianDeadline deadline,
      Optional<String> obstacle) {
    public static final Guardian ABSENT =
        new Guardian(false, false, new HaView.GuardianDeadline.None(), Optional.empty());
  }

  /**
   * The state of {@code synchronous_standby_names}.
   *
   * @param watched see {@link dev.matriarch.protocol.sync.SyncView.Postgres}
   * @param ours whether an agent has ever written the setting; otherwise it is the operator's
   */
  public record Sync(
      SyncState state, boolean watched, boolean ours, List<SyncView.Standby> standbys) {
    public static final Sync UNKNOWN = new Sync(SyncState.UNKNOWN, false, false, List.of());
  }
}
