package dev.matriarch.protocol.lifecycle.request;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.ArrayList;
import java.util.Optional;

/** Tells the operator which WAL a forced failover leaves behind. */
final class ForcedLoss {
  private ForcedLoss() {}

  /**
   * Compares the winner with what the other members last reported. This must precede the promotion,
   * after which they are rewound.
   */
  static Optional<String> of(NodeState winner) {
    var local = winner.reported().local();
    var end = local.flatMap(it -> it.replication().covers().or(it::position));
    if (end.isEmpty() || winner.record().isEmpty()) {
      return Optional.empty();
    }
    var record = winner.record().get();
    var losses = new ArrayList<String>();
    for (var member : winner.members().all().values()) {
      var position =
          member.timeline().flatMap(it -> member.newest().map(lsn -> new Position(it, lsn)));
      if (!member.node().equals(winner.self())
          && member.systemIdentifier().equals(record.systemIdentifier())
          && position.isPresent()
          && position.get().compareTo(end.get()) > 0) {
        var bytes = WalLoss.bytes(end.get(), position.get(), record.history());
        losses.add("%d bytes on \"%s\"".formatted(bytes, member.node()));
      }
    }
    return losses.isEmpty()
        ? Optional.empty()
        : Optional.of("WAL that was not fetched is lost: " + String.join(", ", losses));
  }
}
