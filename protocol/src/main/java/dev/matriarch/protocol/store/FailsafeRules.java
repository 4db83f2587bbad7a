package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.FailsafeAnswer;
import dev.matriarch.protocol.store.state.FailsafeState;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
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
 * How a leader goes on while the store is silent: every member that could take its place agrees to
 * wait for another lease.
 *
 * <p>Who could is in the store: a member that is not named there does not stand, {@link
 * CandidateCheck}, and who takes the key has read the newest names, {@link LeaderKeyRules}. So a
 * leader that asks all that may be named there asks everybody.
 */
final class FailsafeRules {
  private static final Duration ASK_AGAIN = Duration.ofMillis(500);
  private static final Set<String> YES = Set.of("true", "on", "yes", "1");

  private FailsafeRules() {}

  static boolean isOn(StoreKeys keys) {
    var said = keys.config().value().orElse(Map.of()).get("failsafe_mode");
    return YES.contains(String.valueOf(said).strip().toLowerCase(Locale.ROOT));
  }

  static void look(StoreTurn turn) {
    if (!(turn.role instanceof StoreRole.Leading leading) || !leading.isLive(turn.now)) {
      turn.failsafe = turn.failsafe.following();
      return;
    }
    turn.lease
        .filter(it -> it.id() == leading.reign().lease())
        .ifPresent(it -> turn.failsafe = turn.failsafe.withLease(it.asked()));
    protect(turn, leading.reign());
    ask(turn, leading);
  }

  private static void protect(StoreTurn turn, StoreRole.Reign reign) {
    // Whoever is named from now on was not asked for the lease that runs.
    if (!turn.isUpToDate()
        || !turn.isDue(StoreCall.PROTECT)
        || turn.own.isEmpty()
        || turn.memory.orElseThrow().full()
        || isActive(turn)) {
      return;
    }
    var keys = turn.keys().orElseThrow();
    // Members of Patroni that it does not name never stand, also if the cluster is not made yet.
    var isMade = keys.initialize().value().isPresent();
    var wanted = Optional.of(members(turn, keys)).filter(_ -> isMade && isOn(keys));
    var known = keys.failsafe();
    var isThere = wanted.isPresent() ? wanted.equals(known.value()) : known.modified() == 0;
    // What was lost may come in yet, unless something else is written after it.
    if (isThere && turn.failsafe.written().size() < 2) {
      return;
    }
    turn.failsafe = turn.failsafe.writing(wanted.orElse(Map.of()));
    var conditions = new ArrayList<>(turn.leads(reign));
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.FAILSAFE, known.modified()));
    var change =
        wanted
            .<StoreChange>map(StoreChange.Protect::new)
            .orElseGet(() -> new StoreChange.Delete(StoreKey.FAILSAFE));
    turn.write(StoreCall.PROTECT, new StoreWrite(conditions, List.of(change)));
  }

  private static Map<NodeId, String> members(StoreTurn turn, StoreKeys keys) {
    var members = new HashMap<NodeId, String>();
    keys.members().forEach((node, key) -> members.put(node, key.status().apiUrl()));
    members.put(turn.self(), turn.own.orElseThrow().apiUrl());
    return members;
  }

  static void written(StoreTurn turn, StoreWrite.Outcome outcome) {
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      turn.wrote(revision);
      turn.failsafe = turn.failsafe.wrote();
    } else {
      turn.again(StoreCall.PROTECT);
    }
    turn.readAnew();
  }

  /** Half of the lease is over, and the store has not renewed it. */
  private static void ask(StoreTurn turn, StoreRole.Leading leading) {
    var left = leading.until().minus(turn.now);
    if (left.multipliedBy(2).compareTo(turn.failsafe.lease()) <= 0
        && turn.isDue(StoreCall.FAILSAFE)) {
      others(turn, leading.reign())
          .ifPresent(it -> turn.call(StoreCall.FAILSAFE, new StoreEffect.AskToGoOn(it)));
    }
  }

  /** Empty: it is not known who could take this node's place, or the mode is off. */
  private static Optional<Map<NodeId, String>> others(StoreTurn turn, StoreRole.Reign reign) {
    return turn.keys()
        .filter(it -> it.revision() >= reign.created() && isOn(it))
        .filter(it -> it.initialize().value().isPresent()) // before that others may stand unasked
        .flatMap(it -> it.failsafe().value())
        .filter(it -> it.containsKey(turn.self()))
        .map(named -> {
          var others = new HashMap<>(named);
          others.putAll(turn.failsafe.members());
          others.remove(turn.self());
          return others;
        });
  }

  /** The lease that they grant counts from before the first of them was asked. */
  static void agreed(StoreTurn turn, Duration sentAt, Set<NodeId> members) {
    turn.calls.remove(StoreCall.FAILSAFE);
    turn.due(StoreCall.FAILSAFE, turn.now.plus(ASK_AGAIN));
    if (turn.role instanceof StoreRole.Leading(var reign, var until, var renewal, var retake)
        && turn.now.compareTo(until) < 0
        && others(turn, reign).filter(it -> members.containsAll(it.keySet())).isPresent()) {
      // Members of Patroni wait for the ttl of the settings, whatever the leader has told.
      var lease =
          Stream.concat(
                  Stream.of(turn.failsafe.lease(), turn.timing().ttl()), ChangeRules.leases(turn))
              .min(Comparator.naturalOrder())
              .orElseThrow();
      var end = sentAt.plus(turn.timing().lease(lease));
      if (end.compareTo(until) > 0) {
        turn.failsafe = turn.failsafe.grantedUntil(end);
        turn.role = new StoreRole.Leading(reign, end, renewal, retake);
      }
    }
  }

  /** Before the first reading nobody stands here, whatever the mode. */
  static FailsafeAnswer answer(StoreState state) {
    if (state.local().primaryOn().isPresent()) {
      return FailsafeAnswer.LEADS;
    }
    return switch (state.role()) {
      case StoreRole.Taking _, StoreRole.Leading _, StoreRole.Releasing _ -> FailsafeAnswer.LEADS;
      case StoreRole.Following _, StoreRole.Asking _, StoreRole.Ordering _ ->
          state.memory().map(StoreMemory::keys).filter(it -> !isOn(it)).isPresent()
              ? FailsafeAnswer.OFF
              : FailsafeAnswer.ACCEPTED;
    };
  }

  /** A leader has said that it goes on, and this node has agreed. */
  static void heard(StoreTurn turn) {
    turn.failsafe = turn.failsafe.heard(turn.now);
    turn.memory = turn.memory.map(it -> it.heard(turn.now));
  }

  /** Whether the cluster is led without the store, as far as this node knows. */
  static boolean isActive(StoreState state, StoreTiming timing, Duration now) {
    return isActive(state.role(), state.failsafe(), timing, now);
  }

  static boolean isActive(StoreTurn turn) {
    return isActive(turn.role, turn.failsafe, turn.timing(), turn.now);
  }

  private static boolean isActive(
      StoreRole role, FailsafeState failsafe, StoreTiming timing, Duration now) {
    return role instanceof StoreRole.Leading leading
        ? leading.isLive(now) && leading.until().equals(failsafe.until())
        : failsafe.heardAt().filter(it -> now.minus(it).compareTo(timing.ttl()) < 0).isPresent();
  }
}
