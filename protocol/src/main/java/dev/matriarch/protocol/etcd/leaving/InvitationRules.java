package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * When the leader may invite the members to leave etcd, and whom. An invitation is void once the
 * leader changes.
 */
final class InvitationRules {
  private InvitationRules() {}

  /** Whether the cluster has left etcd. The marker overrides all other keys. */
  static boolean isMarked(EtcdKeys keys) {
    return keys.leader().filter(LeaderKey::isLeftMarker).isPresent();
  }

  /** The current leader's invitation, or the one with which the cluster left etcd. */
  static Optional<LeavingNote> invitation(EtcdKeys keys) {
    var key = keys.leaving();
    if (!isMarked(keys) && keys.leader().filter(it -> isOf(it, key.modified())).isEmpty()) {
      return Optional.empty();
    }
    return key.value().map(it -> new LeavingNote(key.modified(), it.members(), isMarked(keys)));
  }

  static boolean isOf(LeaderKey leader, long modified) {
    return leader.created() < modified;
  }

  /** Why the keys do not allow the cluster to leave etcd, as a message for the operator. */
  static Optional<String> obstacle(EtcdKeys keys) {
    var foreign = names(keys, it -> !it.runsMatriarch());
    if (!foreign.isEmpty()) {
      return Optional.of("Patroni is still running on %s. Replace it first.".formatted(foreign));
    }
    var stranger = absentSyncMember(keys, keys.members().keySet());
    if (stranger.isPresent()) {
      return Optional.of(
          "the agent of the synchronous standby %s is not running. Start it."
              .formatted(stranger.get()));
    }
    // Rebuilt data gets a new incarnation, which would not match the one in the synchronous set.
    var copied = names(keys, it -> it.status().rebuilding().isPresent());
    if (!copied.isEmpty()) {
      return Optional.of(
          "a base backup or pg_rewind is in progress on %s. Wait until replication has started."
              .formatted(copied));
    }
    // A member that has not heard of a resume may still run its primary without a lease.
    var isInPause = keys.members().values().stream().anyMatch(it -> it.status().paused());
    var refusal = Request.LEAVE_ETCD.refusal(keys.mode().orPaused(isInPause));
    if (refusal.isPresent()) {
      return refusal;
    }
    if (keys.failover()
        .value()
        .filter(it -> it.leader().isPresent() || it.member().isPresent())
        .isPresent()) {
      return Optional.of("a switchover is in progress or scheduled");
    }
    return keys.initialize().value().filter(it -> !it.isEmpty()).isEmpty()
        ? Optional.of("the cluster is being bootstrapped")
        : Optional.empty();
  }

  /** A member of the synchronous set that is not among {@code members}. */
  static Optional<NodeId> absentSyncMember(EtcdKeys keys, Set<NodeId> members) {
    return keys.sync().value().map(SyncKey::members).orElse(Set.of()).stream()
        .filter(it -> !members.contains(it))
        .findFirst();
  }

  private static String names(EtcdKeys keys, Predicate<MemberKey> which) {
    return keys.members().entrySet().stream()
        .filter(it -> which.test(it.getValue()))
        .map(it -> it.getKey().value())
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /**
   * All members with the addresses of their agents. Empty if an address is missing or not unique.
   */
  static Optional<LeavingKey> allMembers(EtcdKeys keys) {
    var members = new TreeMap<NodeId, Endpoint>();
    keys.members()
        .forEach((node, key) -> key.status().agentAddress().ifPresent(it -> members.put(node, it)));
    var isWhole =
        !members.isEmpty()
            && members.size() == keys.members().size()
            && new HashSet<>(members.values()).size() == members.size();
    return isWhole ? Optional.of(new LeavingKey(members)) : Optional.empty();
  }
}
