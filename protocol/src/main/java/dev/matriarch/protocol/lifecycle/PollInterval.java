package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.lifecycle.health.WriteRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.client.ClientHold;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.sync.SyncRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;
import java.util.stream.Stream;

/** How soon PostgreSQL is observed again when nothing else happens. */
final class PollInterval {
  private static final Duration WHEN_CALM = Duration.ofSeconds(1);
  private static final Duration WHEN_BUSY = Duration.ofMillis(200);

  /** The election waits for the successor to show that it has all WAL. */
  private static final Duration AS_SUCCESSOR = Duration.ofMillis(10);

  /** A named successor is told of WAL as it arrives, and an observation costs the server 10 ms. */
  private static final Duration AS_NAMED_SUCCESSOR = Duration.ofMillis(40);

  private PollInterval() {}

  static Duration next(NodeTurn turn, Decision decision) {
    var node = turn.node();
    if (node.election().view().successorAwaitsWal()) {
      return node.isNamedSuccessor() ? AS_NAMED_SUCCESSOR : AS_SUCCESSOR;
    }
    if (SyncRules.awaitsProof(node, turn.now)) {
      return SyncRules.AWAITING_PROOF;
    }
    var interval =
        decision instanceof Decision.Stay && isCalm(node, turn.now)
            ? SyncRules.observesEvery(node).orElse(WHEN_CALM)
            : WHEN_BUSY;
    var endsOfWaits =
        Stream.concat(
                node.clients().hold().map(ClientHold::until).stream(),
                node.plannedStop().flatMap(PlannedStop::drainedAt).stream())
            .map(it -> it.minus(turn.now))
            .filter(Duration::isPositive);
    return Stream.concat(Stream.of(interval, node.dynamic().loopWait()), endsOfWaits)
        .min(Duration::compareTo)
        .orElseThrow();
  }

  private static boolean isCalm(NodeState node, Duration now) {
    var instance = node.instance(now);
    var hasRole =
        instance instanceof Instance.Absent
            || instance instanceof Instance.Primary
            || (instance instanceof Instance.Standby standby && standby.notStreamingFor().isZero());
    return hasRole
        && node.leader().isPresent()
        && node.work().isIdle()
        && node.switchover().isEmpty()
        && node.sync().settled()
        && WriteRules.isCalm(node, now);
  }
}
