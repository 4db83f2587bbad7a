package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;

/**
 * The invariant of synchronous mode: every setting that a process of the primary may be using
 * guarantees every record that an election winner may adopt.
 *
 * <p>A <em>setting</em> is what PostgreSQL waits for before it acknowledges a commit. The record's
 * set is where an election looks for acknowledged commits. For example, with leader a, {@code ANY 1
 * (b)} guarantees two copies on {a, b, c}. But {@code ANY 1 (b, c)} does not guarantee two copies
 * on {a, b}: b could win without a commit that only c confirmed.
 */
public final class SyncGuarantee {
  private SyncGuarantee() {}

  /**
   * Whether every commit that {@code leader} acknowledges under {@code setting} is on {@code
   * record.copies()} members of {@code record}.
   *
   * @param setting empty if PostgreSQL waits for no standby
   * @param record empty in asynchronous mode, which requires nothing
   */
  public static boolean holds(NodeId leader, Optional<SyncSet> setting, Optional<SyncSet> record) {
    if (record.isEmpty()) {
      return true;
    }
    var required = record.get();
    if (required.members().stream().noneMatch(it -> it.node().equals(leader))) {
      return false;
    }
    return 1 + confirmedInside(leader, setting, required) >= required.copies();
  }

  /**
   * How many standbys of {@code required} have confirmed a commit in the worst case, in which the
   * standbys outside it confirm first.
   */
  private static int confirmedInside(NodeId leader, Optional<SyncSet> setting, SyncSet required) {
    if (setting.isEmpty()) {
      return 0;
    }
    var outside =
        setting.get().members().stream()
            .filter(it -> !it.node().equals(leader) && !required.members().contains(it))
            .count();
    return (int) Math.max(0, setting.get().copies() - 1 - outside);
  }
}
