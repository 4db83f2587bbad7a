package dev.matriarch.protocol.sim.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.sim.basis.Wal;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Rebuilding;
import java.util.Optional;
import java.util.Set;

/** What members say of themselves in the store. */
final class Statuses {
  private static final Rebuilding COPY =
      new Rebuilding(false, new NodeId("another"), "no data", Rebuilding.Amount.UNKNOWN);

  private Statuses() {}

  static MemberStatus of(StoreHost host) {
    var server = host.server;
    var isPrimary = server.phase == Server.Phase.PRIMARY;
    var end = server.wal.map(Wal::position).map(Position::lsn);
    var received = end.filter(_ -> !isPrimary);
    var streams =
        server.instance() instanceof Instance.Standby standby && standby.source().isPresent();
    return new MemberStatus(
        host.id,
        "0.1.0",
        host.apiUrl,
        Optional.empty(),
        server.runs() ? PgState.RUNNING : PgState.STOPPED,
        isPrimary ? PgRole.PRIMARY : PgRole.REPLICA,
        Optional.of(COPY).filter(_ -> server.phase == Server.Phase.NONE),
        server.wal.map(Wal::timeline),
        end.filter(_ -> isPrimary),
        received,
        received,
        streams ? Optional.of("streaming") : Optional.empty(),
        server.wal.map(Wal::systemIdentifier),
        Optional.empty(),
        Optional.empty(),
        Tags.NONE,
        false,
        host.agent.knowsPause(),
        isPrimary,
        "pekko://matriarch@%s:7400#1".formatted(host.id),
        Set.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
