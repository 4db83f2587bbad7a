package dev.matriarch.protocol.store.leaving;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.LeavingKey;
import dev.matriarch.protocol.store.key.MemberKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.SyncKey;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Who is invited to elect by itself, and when. An invitation is its leader's: under the next one it
 * is void.
 */
final class InvitationRules {
  private InvitationRules() {}

  /** Whether the members elect their leader, whatever else the keys say. */
  static boolean isMarked(StoreKeys keys) {
    return keys.leader().filter(LeaderKey::isMark).isPresent();
  }

  /** The invitation of the present leader, or that by which the store was left. */
  static Optional<LeavingNote> invitation(StoreKeys keys) {
    var key = keys.leaving();
    return key.value()
        .filter(
            _ -> isMarked(keys) || keys.leader().filter(it -> isOf(it, key.modified())).isPresent())
        .map(it -> new LeavingNote(key.modified(), it.members(), isMarked(keys)));
  }

  static boolean isOf(LeaderKey leader, long modified) {
    return leader.created() < modified;
  }

  /** What keeps the cluster from leaving the store, whoever is heard; for people. */
  static Optional<String> obstacle(StoreKeys keys) {
    var foreign = names(keys, it -> !it.ours());
    if (!foreign.isEmpty()) {
      return Optional.of("Patroni is still running on %s. Replace it first.".formatted(foreign));
    }
    var stranger = stranger(keys, keys.members().keySet());
    if (stranger.isPresent()) {
      return Optional.of(
          "the agent of the synchronous standby %s is not running. Start it."
              .formatted(stranger.get()));
    }
    // The members would take its data for others than those that commits wait for.
    var copied = names(keys, it -> it.status().rebuilding().isPresent());
    if (!copied.isEmpty()) {
      return Optional.of(
          "a base backup or pg_rewind is in progress on %s. Wait until replication has started."
              .formatted(copied));
    }
    if (ClusterRecord.isPause(keys.config().value().orElse(Map.of()))
        || keys.members().values().stream().anyMatch(it -> it.status().paused())) {
      return Optional.of("the cluster is paused. Resume it first.");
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

  /** For whom commits wait although it is none of {@code members}. */
  static Optional<NodeId> stranger(StoreKeys keys, Set<NodeId> members) {
    return keys.sync().value().map(SyncKey::members).orElse(Set.of()).stream()
        .filter(it -> !members.contains(it))
        .findFirst();
  }

  private static String names(StoreKeys keys, Predicate<MemberKey> which) {
    return keys.members().entrySet().stream()
        .filter(it -> which.test(it.getValue()))
        .map(it -> it.getKey().value())
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /**
   * All members with the addresses of their agents; empty: two have the same, or one tells none.
   */
  static Optional<LeavingKey> everybody(StoreKeys keys) {
    var members = new TreeMap<NodeId, Endpoint>();
    keys.members()
        .forEach((node, key) ->
            address(key.status().transport()).ifPresent(it -> members.put(node, it)));
    var isWhole =
        !members.isEmpty()
            && members.size() == keys.members().size()
            && new HashSet<>(members.values()).size() == members.size();
    return isWhole ? Optional.of(new LeavingKey(members)) : Optional.empty();
  }

  /** Of {@code pekko://matriarch@10.0.0.1:7400#123}. */
  private static Optional<Endpoint> address(String transport) {
    var from = transport.indexOf('@') + 1;
    var to = transport.indexOf('#');
    if (from == 0 || to < from) {
      return Optional.empty();
    }
    try {
      return Optional.of(Endpoint.parse(transport.substring(from, to)));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
