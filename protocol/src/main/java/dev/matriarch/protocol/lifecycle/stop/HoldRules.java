package dev.matriarch.protocol.lifecycle.stop;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.client.ClientHold;
import dev.matriarch.protocol.lifecycle.state.client.ClientHold.Stage;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules.Verdict;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.OpenTransaction;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Has the members pause PgBouncer before the leader stops its primary on purpose, so that clients
 * wait instead of failing. A failover has no hold: an agent that is only cut off must not delay the
 * clients of a healthy primary.
 */
final class HoldRules {
  /** All clients wait during an attempt, so one long transaction must not prolong it. */
  private static final Duration ATTEMPT = Duration.ofSeconds(1);

  private static final Duration BETWEEN_ATTEMPTS = Duration.ofSeconds(2);
  private static final int ATTEMPTS = 3;

  private HoldRules() {}

  /** Lets the members prepare. */
  static void announce(NodeTurn turn) {
    if (turn.clients.hold().isEmpty()) {
      // The clock makes the number differ from those of earlier agents and of other leaders.
      set(turn, new ClientHold(Stage.ANNOUNCED, turn.now.toNanos() + 1, turn.now, 1, List.of()));
    }
  }

  /**
   * Begins or continues the hold, which lasts until {@link PlannedStopRules#finish}.
   *
   * @param isUrgent proceed after one attempt, even if it has failed
   */
  static Verdict await(NodeTurn turn, boolean isUrgent) {
    announce(turn);
    var hold = turn.clients.hold().orElseThrow();
    if (hold.stage() == Stage.ANNOUNCED && turn.hasCome(hold.until())) {
      hold = hold.in(Stage.PAUSING, turn.now.plus(ATTEMPT));
      turn.info("pausing PgBouncer on all members");
      if (hold.attempt() > 1) {
        turn.emit(new NodeEffect.ListTransactions());
      }
    }
    set(turn, hold);
    return switch (hold.stage()) {
      case ANNOUNCED -> new Verdict.Wait();
      case PAUSING -> whilePausing(turn, hold, isUrgent);
      case HELD -> new Verdict.Proceed();
    };
  }

  /** Whether an attempt has failed, and the next one begins after this time. */
  static boolean restsBeyond(NodeTurn turn, Duration time) {
    return turn.clients
        .hold()
        .filter(it -> it.stage() == Stage.ANNOUNCED && it.until().compareTo(time) > 0)
        .isPresent();
  }

  static boolean hasPooler(NodeState node) {
    return Stream.concat(
            node.clients().poolers().stream(),
            node.members().all().values().stream()
                .flatMap(it -> it.poolers().orElse(List.of()).stream()))
        .anyMatch(PoolerReport::routes);
  }

  private static Verdict whilePausing(NodeTurn turn, ClientHold hold, boolean isUrgent) {
    var busy = new ArrayList<NodeId>();
    var skipped = new ArrayList<NodeId>();
    var isAwaited = false;
    for (var member : poolers(turn.node(), turn.now).entrySet()) {
      var poolers = member.getValue();
      var answered = poolers.stream().filter(it -> it.hold() == hold.number()).toList();
      isAwaited |= poolers.stream().anyMatch(it -> it.routes() && it.hold() != hold.number());
      if (answered.stream().anyMatch(it -> it.state() == PoolerReport.State.PAUSING)) {
        busy.add(member.getKey());
      }
      var paused = answered.stream().filter(it -> it.state() == PoolerReport.State.PAUSED).count();
      if (paused == 0 || paused < poolers.size()) {
        skipped.add(member.getKey());
      }
    }
    if ((isAwaited || !busy.isEmpty()) && !turn.hasCome(hold.until())) {
      return new Verdict.Wait();
    }
    if (busy.isEmpty() || isUrgent) {
      set(turn, hold.heldWithout(List.copyOf(skipped)));
      turn.info(skipped.isEmpty() ? "PgBouncer is paused on all members" : notPaused(skipped));
      return new Verdict.Proceed();
    }
    var why = "PgBouncer on %s did not pause within 1 s".formatted(names(busy));
    if (hold.attempt() < ATTEMPTS) {
      turn.info(why + "; resuming, and trying again in 2 s");
      set(turn, hold.nextAttempt(turn.now.plus(BETWEEN_ATTEMPTS)));
      return new Verdict.Wait();
    }
    var transactions = blockers(turn, busy);
    var advice =
        transactions.isEmpty()
            ? "No long transaction was found. Check that pool_mode is transaction, and the load of"
                + " the hosts."
            : "The oldest transactions: %s. Wait for them, or end them with pg_terminate_backend()."
                .formatted(OpenTransaction.describe(transactions));
    return new Verdict.Refuse("%s, in %d attempts. %s".formatted(why, ATTEMPTS, advice));
  }

  /** A transaction that bypasses PgBouncer holds up no pause, however old it is. */
  private static List<OpenTransaction> blockers(NodeTurn turn, List<NodeId> busy) {
    var all = poolers(turn.node(), turn.now);
    var poolers =
        busy.stream()
            .flatMap(it -> all.getOrDefault(it, List.of()).stream())
            .filter(it -> it.state() == PoolerReport.State.PAUSING)
            .toList();
    return turn.plannedStop.orElseThrow().transactions().stream()
        .filter(open ->
            poolers.stream()
                .anyMatch(it -> it.blockers().map(pids -> pids.contains(open.pid())).orElse(true)))
        .toList();
  }

  /** For each member with PostgreSQL; none for one that is unreachable. */
  private static SortedMap<NodeId, List<PoolerReport>> poolers(NodeState node, Duration now) {
    var all = new TreeMap<NodeId, List<PoolerReport>>();
    for (var member : node.members().addresses().keySet()) {
      var status = node.members().of(member).filter(_ -> !node.isLost(member, now));
      all.put(member, status.flatMap(MemberStatus::poolers).orElse(List.of()));
    }
    all.put(node.self(), node.clients().poolers());
    return all;
  }

  /** Names the members whose PgBouncer was not paused, if there are any. */
  static Optional<String> skipped(NodeTurn turn) {
    return turn.clients
        .hold()
        .map(ClientHold::skipped)
        .filter(it -> !it.isEmpty())
        .map(HoldRules::notPaused);
  }

  private static String notPaused(List<NodeId> members) {
    return "no PgBouncer was paused on " + names(members);
  }

  private static String names(List<NodeId> members) {
    return members.stream().map(NodeId::value).collect(Collectors.joining(", "));
  }

  private static void set(NodeTurn turn, ClientHold hold) {
    turn.clients = turn.clients.with(Optional.of(hold));
  }
}
