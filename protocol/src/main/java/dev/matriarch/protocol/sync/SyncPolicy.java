package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The configuration of synchronous replication.
 *
 * @param nodeCount {@code synchronous_node_count}: how many standbys confirm a commit, if that many
 *     are available; at least 1
 * @param lagMaxBytes {@code maximum_lag_on_syncnode}: a standby that lags the best one by more is
 *     not used; empty for no limit
 * @param gracePeriod how long a member that is suspected to have failed stays in the set
 * @param placement {@code synchronous_cross_site}, with the known sites
 * @param catchUpTimeout {@code synchronous_catchup_timeout}: how long commits wait for a standby
 *     that is catching up, before the leader acknowledges them alone
 */
@RecordBuilder
public record SyncPolicy(
    SyncMode mode,
    Strictness strictness,
    int nodeCount,
    OptionalLong lagMaxBytes,
    Duration gracePeriod,
    Placement placement,
    Duration catchUpTimeout)
    implements SyncPolicyBuilder.With {
  /**
   * The default grace period. Commits may stall for this long, but one slow reply removes no
   * standby.
   */
  public static final Duration GRACE_PERIOD = Duration.ofMillis(500);

  /**
   * The set shrinks to the leader alone once all its standbys have been suspected for this long,
   * unless a standby is catching up.
   */
  public static final Duration ALONE_AFTER = Duration.ofSeconds(1);

  public static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(15);

  /** Asynchronous replication. */
  public static final SyncPolicy ASYNCHRONOUS =
      new SyncPolicy(SyncMode.OFF, false, 1, OptionalLong.empty(), GRACE_PERIOD);

  /**
   * Validates the policy.
   *
   * @throws IllegalArgumentException if the node count is below 1, or the lag or the grace period
   *     is negative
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
    if (gracePeriod.isNegative()) {
      throw new IllegalArgumentException("negative patience: " + gracePeriod);
    }
  }

  /** Without regard to sites. */
  public SyncPolicy(
      SyncMode mode,
      boolean strict,
      int nodeCount,
      OptionalLong lagMaxBytes,
      Duration gracePeriod) {
    this(
        mode,
        strict ? Strictness.ALWAYS : Strictness.OFF,
        nodeCount,
        lagMaxBytes,
        gracePeriod,
        Placement.ANYWHERE,
        CATCH_UP_TIMEOUT);
  }

  public SyncPolicy with(Placement other) {
    return withPlacement(other);
  }

  public SyncPolicy with(Strictness other) {
    return withStrictness(other);
  }

  /**
   * The policy in force under a record. With etcd in priority mode, Patroni's rules make the set
   * the leader alone in an ordinary failover, so that set must not release commits.
   */
  public SyncPolicy under(Optional<ClusterRecord> record) {
    return strictness == Strictness.AFTER_FIRST_STANDBY
            && mode == SyncMode.PRIORITY
            && record.filter(ClusterRecord::usesEtcd).isPresent()
        ? with(Strictness.ALWAYS)
        : this;
  }

  /** Whether commits wait for a standby even if the set names none. */
  public boolean blocksWithoutStandby() {
    return strictness == Strictness.ALWAYS && mode != SyncMode.OFF;
  }

  /**
   * Whether {@code set} must not shrink to the leader alone, because that would release commits.
   */
  public boolean keepsStandby(Optional<SyncSet> set) {
    return strictness == Strictness.AFTER_FIRST_STANDBY
        && mode != SyncMode.OFF
        && set.filter(it -> it.copies() > 1).isPresent();
  }

  /** Whether commits would wait if all standbys failed now. */
  public boolean requiresStandby(Optional<ClusterRecord> record) {
    return under(record).blocksWithoutStandby()
        || keepsStandby(record.flatMap(ClusterRecord::sync));
  }

  /** Whether commits wait rather than be acknowledged on one site alone. */
  public boolean requiresTwoSites() {
    return blocksWithoutStandby() && placement.rule() == CrossSite.REMOTE_ONLY;
  }

  /**
   * The PostgreSQL setting for a record's set. An election winner applies it before the promotion.
   */
  public SyncSetting settingFor(Optional<SyncSet> record) {
    if (record
        .filter(it -> it.copies() > 1 && (!requiresTwoSites() || placement.isOnTwoSites(it)))
        .isPresent()) {
      var set = record.get();
      return new SyncSetting.Members(
          set, mode == SyncMode.PRIORITY && set.copies() == set.members().size());
    }
    return blocksWithoutStandby() ? new SyncSetting.Held() : new SyncSetting.Unset();
  }

  /** As above, without the {@code omitted} members. Commits are held if too few remain. */
  public SyncSetting settingFor(Optional<SyncSet> record, Set<Incarnation> omitted) {
    var whole = settingFor(record);
    if (!(whole instanceof SyncSetting.Members(var set, _))) {
      return whole;
    }
    var named = new HashSet<>(set.members());
    named.removeAll(omitted);
    return named.size() < set.copies()
        ? new SyncSetting.Held()
        : settingFor(Optional.of(new SyncSet(named, set.copies())));
  }

  /**
   * The setting with which a primary restarts. The last setting is kept if it guarantees the known
   * record, because it also covers a proposal that may be in flight and be adopted later.
   */
  public SyncSetting settingAtRestart(NodeId leader, Optional<SyncSet> record, SyncSetting last) {
    var isMeant = mode != SyncMode.OFF || record.isPresent();
    var stays = !(last instanceof SyncSetting.Unset) && last.guarantees(leader, record);
    return isMeant && stays ? last : settingFor(record);
  }
}
