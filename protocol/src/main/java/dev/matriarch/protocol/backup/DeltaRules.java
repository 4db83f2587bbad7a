package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.Optional;

/**
 * Decides whether a member's data is overwritten by a backup, instead of being kept and cloned.
 *
 * <p>Example: a standby was down until the leader had removed the WAL that it needs. Its control
 * file has the cluster's system identifier and there is no rebuild marker, so its data is {@link
 * Data#OUTDATED}, and is overwritten if the settings allow that. Had it been promoted manually, the
 * marker would make it {@link Data#UNKNOWN}, which only {@code reinit --delta} overwrites.
 */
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

  /** What the rebuild marker says about the data directory. */
  public enum Marker {
    /** A restore into the empty directory has begun. */
    RESTORE_INTO_EMPTY,
    /** A restore over existing data has begun. */
    RESTORE_OVER_DATA,
    /** The data is complete, but has WAL that the leader does not have. */
    DIVERGED,
    /** There is no marker, or one of other work. */
    NONE
  }

  /**
   * What was read from the disk.
   *
   * @param identifier the system identifier; empty without a readable control file
   * @param awaitsBackupEnd whether the data is a backup that has not become consistent
   */
  public record Found(Marker marker, Optional<String> identifier, boolean awaitsBackupEnd) {}

  private DeltaRules() {}

  /**
   * Classifies the data directory.
   *
   * @param cluster the cluster's system identifier, if that is known
   * @param isSuperseded whether a restore or an upgrade has replaced the cluster's data since
   */
  public static Data data(Found found, Optional<String> cluster, boolean isSuperseded) {
    if (found.identifier().isPresent() && !found.identifier().equals(cluster)) {
      return Data.OTHER;
    }
    if (found.marker() == Marker.RESTORE_INTO_EMPTY) {
      // The control file is restored last. An operator may have put other data there since.
      return found.identifier().isEmpty() || found.awaitsBackupEnd() ? Data.PARTIAL : Data.UNKNOWN;
    }
    if (isSuperseded) {
      return Data.OTHER;
    }
    if (found.marker() == Marker.RESTORE_OVER_DATA) {
      return Data.OVERWRITTEN;
    }
    return found.identifier().isEmpty() || found.marker() == Marker.DIVERGED
        ? Data.UNKNOWN
        : Data.OUTDATED;
  }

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
