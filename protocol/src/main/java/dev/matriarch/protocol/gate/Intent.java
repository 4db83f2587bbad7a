package dev.matriarch.protocol.gate;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncSetting;
import java.util.Optional;

/** An operation that could lose a commit, and therefore has to pass the {@link SafetyGate}. */
public sealed interface Intent {
  /** What the operation is called in the log. */
  default String noun() {
    return switch (this) {
      case Promote _ -> "promotion";
      case StartPrimary _ -> "startup as primary";
      case Bootstrap _ -> "bootstrap";
      case Rewind _ -> "pg_rewind";
      case Clone _, CloneFromBackup _ -> "replica creation";
      case SwapData _ -> "replacement of the data directory";
      case SwitchToUpgrade _ -> "switch to the upgraded data";
      case ApplySetting _ -> "change of synchronous_standby_names";
      case RecordSet _ -> "change of the synchronous set";
    };
  }

  /** Makes PostgreSQL a primary. */
  sealed interface Lead extends Intent {}

  record Promote(int timeline) implements Lead {}

  record StartPrimary(int timeline) implements Lead {}

  /** Creates the cluster's first data, with initdb or a custom method. */
  record Bootstrap() implements Lead {}

  /** Overwrites the local data, or moves it aside. */
  sealed interface Replace extends Intent {}

  record Rewind(NodeId source) implements Replace {}

  record Clone(NodeId source) implements Replace {}

  record CloneFromBackup() implements Replace {}

  /** Puts the data of a restore, a revert or {@code accept-data} into place. */
  record SwapData() implements Replace {}

  record SwitchToUpgrade() implements Replace {}

  /** Changes which members hold the acknowledged commits. */
  sealed interface Synchronize extends Intent {}

  /** Changes what the running primary waits for. */
  record ApplySetting(SyncSetting setting) implements Synchronize {}

  /** Proposes a set for the cluster record; empty for asynchronous mode. */
  record RecordSet(Optional<SyncSet> set) implements Synchronize {}
}
