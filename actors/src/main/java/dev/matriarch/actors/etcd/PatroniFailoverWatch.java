package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.etcd.PatroniFailover;
import java.time.Duration;
import java.util.Optional;

/** Notices the failovers that a Patroni member wins. Used only by its actor. */
final class PatroniFailoverWatch {
  /** Between reads that are further apart, a whole switchover may have gone unseen. */
  private static final Duration READ_GAP_MAX = Duration.ofMinutes(1);

  private Optional<LeaderKey> leader = Optional.empty();
  private Duration readAt = Duration.ZERO;
  private boolean wasAskedToLeave;
  private Optional<String> releaseReason = Optional.empty();
  private Optional<PatroniFailover> last = Optional.empty();

  /** Takes the newest keys, and returns the last such failover. */
  Optional<PatroniFailover> look(EtcdKeys keys, Duration at) {
    if (at.minus(readAt).compareTo(READ_GAP_MAX) > 0) {
      leader = Optional.empty();
    }
    readAt = at;
    leader.ifPresent(old -> {
      releaseReason = reasonOf(old, keys).or(() -> releaseReason);
      keys.leader()
          .filter(it -> !it.name().equals(old.name()) && promotesWithPatroni(it, keys))
          .filter(_ -> !isPlanned(old, keys))
          .map(it -> new PatroniFailover(new NodeId(old.name()), new NodeId(it.name()), at))
          .ifPresent(it -> last = Optional.of(it));
    });
    if (keys.leader().isPresent()) {
      leader = keys.leader().filter(it -> !it.name().isBlank());
      releaseReason = Optional.empty();
      wasAskedToLeave =
          keys.failover().value().filter(it -> !it.equals(FailoverKey.NONE)).isPresent();
    }
    return last;
  }

  /**
   * Patroni also releases the leader key after a failure, and gives no reason. A leader that was
   * lost before a scheduled switchover has lost its member key too.
   */
  private boolean isPlanned(LeaderKey old, EtcdKeys keys) {
    return releaseReason.isPresent()
        ? new Departure(true, releaseReason).isPlanned()
        : wasAskedToLeave && keys.members().containsKey(new NodeId(old.name()));
  }

  private static Optional<String> reasonOf(LeaderKey old, EtcdKeys keys) {
    return keys.status()
        .value()
        .filter(_ -> keys.status().modified() > old.created())
        .flatMap(StatusKey::reason);
  }

  /** An election in a standby cluster promotes nothing. */
  private static boolean promotesWithPatroni(LeaderKey winner, EtcdKeys keys) {
    return keys.config().value().map(it -> it.get("standby_cluster")).isEmpty()
        && keys.members().entrySet().stream()
            .anyMatch(
                it -> it.getKey().value().equals(winner.name()) && !it.getValue().runsMatriarch());
  }
}
