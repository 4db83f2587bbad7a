package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Converts between a synchronous set and Patroni's sync key. */
final class SyncKeys {
  private SyncKeys() {}

  /** Empty in asynchronous mode. */
  static Optional<SyncSet> set(Entry<SyncKey> entry) {
    return entry.value().flatMap(SyncKey::set);
  }

  /**
   * The key that the leader writes for {@code set}.
   *
   * @throws IllegalArgumentException if the set names a particular incarnation of a member's data,
   *     which the key cannot express
   */
  static SyncKey key(NodeId leader, SyncSet set) {
    if (!set.members().stream().allMatch(Incarnation::isOfMember)) {
      throw new IllegalArgumentException("the store knows no data but a member's: " + set);
    }
    var standbys = set.members().stream().map(Incarnation::node).collect(Collectors.toSet());
    standbys.remove(leader);
    return new SyncKey(Optional.of(leader), standbys, set.members().size() - set.copies());
  }

  /**
   * Whether the sync key names no other leader, which could have commits that this member lacks.
   */
  static boolean isLedBy(NodeId self, Entry<SyncKey> entry) {
    return entry.value().flatMap(SyncKey::leader).filter(it -> !it.equals(self)).isEmpty();
  }

  /**
   * The sync key that a new leader writes with the leader key, before its promotion. The leader has
   * every acknowledged commit. The previous members stay listed, so that one of them can take over
   * if the leader fails before it has chosen its own standbys.
   */
  static SyncKey ledBy(RaceView view, SyncKey before) {
    var self = view.self();
    var standbys = new HashSet<>(before.members());
    standbys.remove(self);
    return keepsMembers(view, before) && standbys.size() > before.quorum()
        ? new SyncKey(Optional.of(self), standbys, before.quorum())
        : new SyncKey(Optional.of(self), Set.of(), 0);
  }

  /**
   * In priority mode, Patroni promotes a listed standby whatever the quorum, and perhaps to the
   * timeline that this leader has taken. After a forced failover the members may have lost their
   * data. In quorum mode they stay unless all are gone, and commits would wait for them in vain.
   */
  private static boolean keepsMembers(RaceView view, SyncKey before) {
    return switch (view.timing().mode()) {
      case OFF -> false;
      case QUORUM ->
          !CandidateCheck.isForced(view)
              || view.memory().keys().members().keySet().stream()
                  .anyMatch(it -> !it.equals(view.self()) && before.members().contains(it));
      case PRIORITY -> !view.mayHavePatroni(before) && !CandidateCheck.isForced(view);
    };
  }
}
