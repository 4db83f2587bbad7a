package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.etcd.state.FailsafeState;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Patroni's failsafe mode: a leader that cannot reach etcd keeps its lease if every member that
 * could replace it agrees to wait for another ttl.
 *
 * <p>The key {@code failsafe} lists those members. An unlisted member does not campaign ({@link
 * CandidateCheck}), and acquiring the leader key is conditional on the list being unchanged ({@link
 * LeaderRaceRules}). A leader that asks every member that may be listed has therefore asked every
 * possible successor.
 */
final class FailsafeRules {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);
  private static final Set<String> YES = Set.of("true", "on", "yes", "1");

  private FailsafeRules() {}

  static boolean isOn(EtcdKeys keys) {
    var setting = keys.config().value().orElse(Map.of()).get("failsafe_mode");
    return YES.contains(String.valueOf(setting).strip().toLowerCase(Locale.ROOT));
  }

  static void startDueCalls(EtcdTurn turn) {
    if (!(turn.role instanceof EtcdRole.Leading leading) || !leading.isLive(turn.now)) {
      turn.failsafe = turn.failsafe.following();
      return;
    }
    turn.lease
        .filter(it -> it.id() == leading.tenure().lease())
        .ifPresent(it -> turn.failsafe = turn.failsafe.withLease(it.asked()));
    updateMemberList(turn, leading.tenure());
    ask(turn, leading);
  }

  private static void updateMemberList(EtcdTurn turn, EtcdRole.Tenure tenure) {
    // The list must not change during a failsafe lease: an added member has not agreed to it.
    if (!turn.isUpToDate()
        || !turn.isDue(EtcdCall.FAILSAFE_KEY)
        || turn.ownStatus.isEmpty()
        || turn.memory.orElseThrow().full()
        || isActive(turn)) {
      return;
    }
    var keys = turn.keys().orElseThrow();
    // No list before the bootstrap has finished. If it failed, Patroni members that are not listed
    // would never campaign.
    var isBootstrapped = keys.initialize().value().isPresent();
    Optional<Map<NodeId, String>> wanted =
        isBootstrapped && isOn(keys) ? Optional.of(members(turn, keys)) : Optional.empty();
    var known = keys.failsafe();
    var isCurrent = wanted.isPresent() ? wanted.equals(known.value()) : known.modified() == 0;
    // A write that timed out may still be applied, unless a later one changes the key's revision.
    if (isCurrent && turn.failsafe.written().size() < 2) {
      return;
    }
    turn.failsafe = turn.failsafe.writing(wanted.orElse(Map.of()));
    var conditions = new ArrayList<>(turn.leaderConditions(tenure));
    conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.FAILSAFE, known.modified()));
    var change =
        wanted
            .<EtcdChange>map(EtcdChange.PutFailsafe::new)
            .orElseGet(() -> new EtcdChange.Delete(EtcdKey.FAILSAFE));
    turn.write(EtcdCall.FAILSAFE_KEY, new EtcdWrite(conditions, List.of(change)));
  }

  private static Map<NodeId, String> members(EtcdTurn turn, EtcdKeys keys) {
    var members = new HashMap<NodeId, String>();
    // The hosts of a stopped cluster go down in any order, and each may have to replace the leader.
    if (keys.mode().isStopped()) {
      keys.failsafe().value().ifPresent(members::putAll);
    }
    keys.members().forEach((node, key) -> members.put(node, key.status().apiUrl()));
    members.put(turn.self(), turn.ownStatus.orElseThrow().apiUrl());
    return members;
  }

  static void written(EtcdTurn turn, EtcdWrite.Outcome outcome) {
    if (outcome instanceof EtcdWrite.Outcome.Done(var revision, _)) {
      turn.wrote(revision);
      turn.failsafe = turn.failsafe.wrote();
    } else {
      turn.retryLater(EtcdCall.FAILSAFE_KEY);
    }
    turn.readNow();
  }

  /** Asks the members once half of the lease has passed without a renewal by etcd. */
  private static void ask(EtcdTurn turn, EtcdRole.Leading leading) {
    var left = leading.until().minus(turn.now);
    if (left.multipliedBy(2).compareTo(turn.failsafe.lease()) <= 0
        && turn.isDue(EtcdCall.FAILSAFE)) {
      others(turn, leading.tenure())
          .ifPresent(it -> turn.call(EtcdCall.FAILSAFE, new EtcdEffect.RequestFailsafe(it)));
    }
  }

  /** The members that must agree. Empty if they are unknown, or if failsafe mode is off. */
  private static Optional<Map<NodeId, String>> others(EtcdTurn turn, EtcdRole.Tenure tenure) {
    return turn.keys()
        .filter(it -> it.revision() >= tenure.created() && isOn(it))
        .filter(it -> it.initialize().value().isPresent()) // the list is ignored before that
        .flatMap(it -> it.failsafe().value())
        .filter(it -> it.containsKey(turn.self()))
        .map(named -> {
          var others = new HashMap<>(named);
          others.putAll(turn.failsafe.members());
          others.remove(turn.self());
          return others;
        });
  }

  /**
   * Extends the lease if all members have agreed. It counts from when the first request was sent.
   */
  static void agreed(EtcdTurn turn, Duration sentAt, Set<NodeId> members) {
    turn.calls.remove(EtcdCall.FAILSAFE);
    turn.due(EtcdCall.FAILSAFE, turn.now.plus(RETRY_INTERVAL));
    if (turn.role instanceof EtcdRole.Leading(var tenure, var until, var renewal, var retake)
        && turn.now.compareTo(until) < 0
        && others(turn, tenure).filter(it -> members.containsAll(it.keySet())).isPresent()) {
      // Patroni waits for the configured ttl, not for the one in the status key, so use the
      // shortest.
      var lease =
          Stream.concat(
                  Stream.of(turn.failsafe.lease(), turn.timing().ttl()),
                  EtcdChangeRules.leases(turn))
              .min(Comparator.naturalOrder())
              .orElseThrow();
      var end = sentAt.plus(turn.timing().lease(lease));
      if (end.compareTo(until) > 0) {
        turn.failsafe = turn.failsafe.grantedUntil(end);
        turn.role = new EtcdRole.Leading(tenure, end, renewal, retake);
      }
    }
  }

  /**
   * A member that has not read etcd yet accepts: it waits a full lease after its first read anyway.
   */
  static FailsafeAnswer answer(EtcdMachineState state) {
    if (state.local().primaryOn().isPresent()) {
      return FailsafeAnswer.LEADS;
    }
    return switch (state.role()) {
      case EtcdRole.Acquiring _, EtcdRole.Leading _, EtcdRole.Releasing _ -> FailsafeAnswer.LEADS;
      case EtcdRole.Following _, EtcdRole.Asking _, EtcdRole.Forcing _ ->
          state.memory().map(EtcdMemory::keys).filter(it -> !isOn(it)).isPresent()
              ? FailsafeAnswer.OFF
              : FailsafeAnswer.ACCEPTED;
    };
  }

  /** This member has accepted a leader's failsafe request, and waits for another lease. */
  static void heard(EtcdTurn turn) {
    turn.failsafe = turn.failsafe.heard(turn.now);
    turn.memory = turn.memory.map(it -> it.leaderSeen(turn.now));
  }

  /** Whether the leader's current lease was granted by the members, as far as this member knows. */
  static boolean isActive(EtcdMachineState state, EtcdTiming timing, Duration now) {
    return isActive(state.role(), state.failsafe(), timing, now);
  }

  static boolean isActive(EtcdTurn turn) {
    return isActive(turn.role, turn.failsafe, turn.timing(), turn.now);
  }

  private static boolean isActive(
      EtcdRole role, FailsafeState failsafe, EtcdTiming timing, Duration now) {
    return role instanceof EtcdRole.Leading leading
        ? leading.isLive(now) && leading.until().equals(failsafe.until())
        : failsafe.heardAt().filter(it -> now.minus(it).compareTo(timing.ttl()) < 0).isPresent();
  }
}
