package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * What the operator asks of synchronous replication.
 *
 * @param strict no commit is acknowledged by the leader alone: without a standby commits wait
 * @param nodeCount {@code synchronous_node_count}: on how many standbys a commit is, if there are
 *     as many; at least 1
 * @param lagMaxBytes {@code maximum_lag_on_syncnode}: a standby that is further behind the best one
 *     is not used; absent: no limit
 * @param patience for how long a member that is suspected to be dead stays in the set
 * @param placement {@code synchronous_cross_site}, with the sites that are known
 */
public record SyncPolicy(
    SyncMode mode,
    boolean strict,
    int nodeCount,
    OptionalLong lagMaxBytes,
    Duration patience,
    Placement placement) {
  /** Commits may wait for a standby so long that has gone; a slow answer is no reason to leave. */
  public static final Duration PATIENCE = Duration.ofMillis(500);

  /** The leader commits alone once all others of the set have been suspected for so long. */
  public static final Duration ALONE_AFTER = Duration.ofSeconds(1);

  /** Asynchronous replication. */
  public static final SyncPolicy ASYNCHRONOUS =
      new SyncPolicy(SyncMode.OFF, false, 1, OptionalLong.empty(), PATIENCE);

  /**
   * @throws IllegalArgumentException if fewer than one standby is asked for, the lag allowed is
   *     negative, or the patience is
   */
  public SyncPolicy {
    if (nodeCount < 1) {
      throw new IllegalArgumentException(
          "synchronous_node_count is %d, but must be at least 1".formatted(nodeCount));
    }
    if (lagMaxBytes.orElse(0) < 0) {
      throw new IllegalArgumentException(
          "the maximum lag is %d bytes, but must not be negative. Omit it for no limit."
              .formatted(lagMaxBytes.getAsLong()));
    }
    if (patience.isNegative()) {
      throw new IllegalArgumentException("negative patience: " + patience);
    }
  }

  /** Without regard to sites. */
  public SyncPolicy(
      SyncMode mode, boolean strict, int nodeCount, OptionalLong lagMaxBytes, Duration patience) {
    this(mode, strict, nodeCount, lagMaxBytes, patience, Placement.ANYWHERE);
  }

  public SyncPolicy with(Placement other) {
    return new SyncPolicy(mode, strict, nodeCount, lagMaxBytes, patience, other);
  }

  /** Whether commits wait rather than be acknowledged on one site alone. */
  public boolean requiresTwoSites() {
    return strict && mode != SyncMode.OFF && placement.rule() == CrossSite.REMOTE_ONLY;
  }

  /**
   * The setting of PostgreSQL that belongs to a record. Whoever is elected has it in force before
   * it promotes.
   */
  public SyncSetting settingFor(Optional<SyncSet> record) {
    if (record
        .filter(it -> it.copies() > 1 && (!requiresTwoSites() || placement.isOnTwoSites(it)))
        .isPresent()) {
      var set = record.get();
      return new SyncSetting.Members(
          set, mode == SyncMode.PRIORITY && set.copies() == set.members().size());
    }
    return strict && mode != SyncMode.OFF ? new SyncSetting.Held() : new SyncSetting.Unset();
  }

  /** As above, without the {@code unchecked} members. Commits are held if too few remain. */
  public SyncSetting settingFor(Optional<SyncSet> record, Set<NodeId> unchecked) {
    var whole = settingFor(record);
    if (!(whole instanceof SyncSetting.Members(var set, _))) {
      return whole;
    }
    var checked = new HashSet<>(set.members());
    checked.removeIf(it -> unchecked.contains(it.node()));
    return checked.size() < set.copies()
        ? new SyncSetting.Held()
        : settingFor(Optional.of(new SyncSet(checked, set.copies())));
  }

  /**
   * With which setting PostgreSQL starts again as a primary. A change of the record may be on its
   * way, and be adopted later: the last setting was made for that one too, and stays if it keeps
   * the promise of the record that is known.
   */
  public SyncSetting settingAtRestart(NodeId leader, Optional<SyncSet> record, SyncSetting last) {
    var isMeant = mode != SyncMode.OFF || record.isPresent();
    var stays = !(last instanceof SyncSetting.Unset) && last.guarantees(leader, record);
    return isMeant && stays ? last : settingFor(record);
  }
}
