package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;

/** Which standbys PostgreSQL waits for before it acknowledges a commit. */
public sealed interface SyncSetting {

  /** The set whose members confirm commits; empty if it names no standby. */
  Optional<SyncSet> waitsFor();

  /**
   * The set against which a change of the record is checked. Blocked commits weaken nothing, so
   * they allow every change that the record's own setting would.
   */
  default Optional<SyncSet> asSet(Optional<SyncSet> record) {
    return this instanceof Held ? record : waitsFor();
  }

  /**
   * Whether every commit acknowledged under this setting has the copies that the record requires.
   */
  boolean guarantees(NodeId leader, Optional<SyncSet> record);

  /**
   * Commits wait for no standby. A value that the agent cannot interpret is treated the same way.
   */
  record Unset() implements SyncSetting {
    @Override
    public Optional<SyncSet> waitsFor() {
      return Optional.empty();
    }

    @Override
    public boolean guarantees(NodeId leader, Optional<SyncSet> record) {
      return SyncGuarantee.holds(leader, Optional.empty(), record);
    }
  }

  /** Commits wait for a standby that does not exist, so none is acknowledged. */
  record Held() implements SyncSetting {
    @Override
    public Optional<SyncSet> waitsFor() {
      return Optional.empty();
    }

    @Override
    public boolean guarantees(NodeId leader, Optional<SyncSet> record) {
      return true;
    }
  }

  /**
   * Commits wait for members of a set.
   *
   * @param set includes the leader's incarnation
   * @param inOrder written as {@code FIRST}, which tools expect in priority mode; used only if all
   *     members must confirm, so that it is equivalent to {@code ANY}
   */
  record Members(SyncSet set, boolean inOrder) implements SyncSetting {
    /**
     * Validates the setting.
     *
     * @throws IllegalArgumentException if no standby must confirm, or only some with {@code
     *     inOrder}
     */
    public Members {
      if (set.copies() < 2 || (inOrder && set.copies() < set.members().size())) {
        throw new IllegalArgumentException(
            "%d of %d members, in order: %b"
                .formatted(set.copies(), set.members().size(), inOrder));
      }
    }

    @Override
    public Optional<SyncSet> waitsFor() {
      return Optional.of(set);
    }

    @Override
    public boolean guarantees(NodeId leader, Optional<SyncSet> record) {
      return SyncGuarantee.holds(leader, Optional.of(set), record);
    }
  }
}
