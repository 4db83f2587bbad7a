package dev.matriarch.protocol.lifecycle.turn;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;

/**
 * What every report to the election must satisfy. A report that does not is a bug in the rules. Its
 * step ends with an exception, so none of its effects is performed.
 */
public final class NodeInvariants {
  private NodeInvariants() {}

  /** Checked when the report is made, because the state may change later in the step. */
  public static void checkReport(NodeState node, LocalPostgres report, Duration now) {
    if (report.replication().fencedFor().isEmpty()) {
      return;
    }
    require(
        report.replication().fencedFor().equals(node.orders().fenceFor()),
        "a fence is reported only for the ballot that requested it",
        node);
    var instance = node.instance(now);
    // A stopped primary reports its shutdown checkpoint, and another cluster's server is left
    // alone.
    if (report.position().isPresent()
        && instance instanceof Instance.Standby
        && !node.isForeign(instance)) {
      require(
          report.position().equals(node.data().measured()),
          "a fenced standby reports only its measured position",
          node);
    }
  }

  private static void require(boolean holds, String invariant, NodeState node) {
    if (!holds) {
      throw new IllegalStateException(
          "invariant violated on %s: %s (term %d)".formatted(node.self(), invariant, node.term()));
    }
  }
}
