package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.Optional;

/** Decides whether a member's data is overwritten by a backup, instead of being kept and cloned. */
public final class DeltaRules {
  /** What the data directory holds. */
  public enum Data {
    /** The cluster's data, which cannot follow the leader. */
    OUTDATED,
    /** An unfinished delta restore. */
    OVERWRITTEN,
    /** An unfinished restore into an empty directory, which has nothing to keep. */
    PARTIAL,
    /** Nothing, or what may be the only copy of something, as after a manual promotion. */
    UNKNOWN,
    /** Data of another cluster, or the way back from a restore or an upgrade. */
    OTHER
  }

  private DeltaRules() {}

  /**
   * A plain {@code reinit} always keeps the data.
   *
   * @param wasInVain the last delta restore has finished, but the member has not streamed since
   */
  public static boolean overwrites(
      Decision.Clone clone, BackupSettings settings, Data data, boolean wasInVain) {
    var isRequested = clone.method() == Decision.Clone.Method.DELTA;
    var isAutomatic = !clone.ofLeader() && !wasInVain;
    return switch (data) {
      case OUTDATED -> isRequested || (isAutomatic && settings.overwritesReplicas());
      case OVERWRITTEN -> isRequested || isAutomatic;
      case UNKNOWN -> isRequested;
      case PARTIAL, OTHER -> false;
    };
  }

  /** Why a request is refused, by the leader's report. */
  public static Optional<String> obstacle(Optional<BackupReport> report) {
    var repository = report.flatMap(BackupReport::repository);
    if (repository.flatMap(BackupReport.Repository::last).isEmpty()) {
      return Optional.of(
          "the leader knows no good backup. Run `matriarch backup`, or omit --delta.");
    }
    return repository
        .get()
        .error()
        .or(() ->
            repository
                .get()
                .hole()
                .map("the archive lacks %s. Run `matriarch backup`, or omit --delta."::formatted));
  }
}
