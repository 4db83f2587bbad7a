package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The leader's input to {@link SyncPlan}.
 *
 * @param record the set of the chosen record; empty in asynchronous mode
 * @param proposed whether a proposed change of the set has no known outcome. After a re-election
 *     has interrupted it, this lasts until the leader has won, because a winner may adopt either
 *     record
 * @param standbys one entry per incarnation; a member without one is unavailable
 * @param omitted standbys that no setting may name, because they may not hold the leader's WAL, or
 *     another server uses their name
 * @param catchingUp standbys that cannot confirm commits yet, but are making progress
 * @param mayHavePatroni whether a member runs Patroni, or one in the set is unreachable and may
 *     return with it
 * @param now monotonic, on the clock of {@link Standby#suspectedSince}
 */
public record SyncView(
    Incarnation leader,
    Optional<SyncSet> record,
    boolean proposed,
    Postgres postgres,
    List<Standby> standbys,
    Set<Incarnation> omitted,
    Set<NodeId> catchingUp,
    boolean mayHavePatroni,
    Duration now) {

  public SyncView {
    standbys = List.copyOf(standbys);
  }

  /**
   * The state of the primary.
   *
   * @param inUse every setting that one of its processes may still be using; empty if unknown
   * @param requested the last requested setting
   * @param proven the set that all processes use, once all earlier WAL is on as many members as it
   *     requires
   * @param watched whether a rollout is tracking that proof. If not, as after an agent restart or a
   *     promotion, the setting must be applied again even if it is in effect
   */
  public record Postgres(
      Set<SyncSetting> inUse, SyncSetting requested, Optional<SyncSet> proven, boolean watched) {
    public Postgres {
      inUse = OrderedCopy.set(inUse);
    }

    boolean isInEffect(SyncSetting setting) {
      return requested.equals(setting) && inUse.equals(Set.of(setting));
    }

    /** The settings in use, and the requested one. */
    Set<SyncSetting> possible() {
      var all = new HashSet<>(inUse);
      all.add(requested);
      return all;
    }
  }

  /**
   * A standby as the leader sees it.
   *
   * @param streaming whether it receives WAL from this primary, and has caught up once
   * @param confirmed its flush position, or its replay position with {@code remote_apply}
   * @param incarnationFinal whether its agent has reported this incarnation number and the end of
   *     its WAL, so that the number is not about to change
   * @param suspectedSince when it stopped replying or disconnected; empty if it is healthy
   */
  public record Standby(
      Incarnation incarnation,
      boolean streaming,
      boolean incarnationFinal,
      Lsn confirmed,
      Optional<Duration> suspectedSince,
      Tags tags) {

    public NodeId node() {
      return incarnation.node();
    }

    public boolean isHealthy() {
      return streaming && suspectedSince.isEmpty();
    }

    /** Whether it is suspected, but still within the grace period for reconnecting. */
    boolean mayReturn(Duration now, Duration gracePeriod) {
      return suspectedSince.filter(it -> now.minus(it).compareTo(gracePeriod) < 0).isPresent();
    }
  }

  boolean isMember(Incarnation incarnation) {
    return record.filter(it -> it.members().contains(incarnation)).isPresent();
  }

  /** The number of available members of the set: the leader and the healthy standbys. */
  long present(SyncSet set) {
    return set.members().stream().filter(this::isPresent).count();
  }

  /**
   * Returns 2 for an available member, 1 for an unavailable one, and 0 for a replaced incarnation.
   */
  int retentionRank(Incarnation member) {
    if (isPresent(member)) {
      return 2;
    }
    var isReplaced =
        standbys.stream()
            .anyMatch(it -> it.isHealthy() && it.incarnation().node().equals(member.node()));
    return isReplaced ? 0 : 1;
  }

  boolean isPresent(Incarnation incarnation) {
    return incarnation.equals(leader)
        || standbys.stream().anyMatch(it -> it.incarnation().equals(incarnation) && it.isHealthy());
  }
}
