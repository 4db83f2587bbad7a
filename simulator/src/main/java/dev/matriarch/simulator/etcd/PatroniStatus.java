package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Rebuilding;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.Postgres;
import java.util.Optional;
import java.util.Set;

/** The status that a Patroni member writes to etcd. */
final class PatroniStatus {
  private static final Rebuilding COPY =
      new Rebuilding(false, new NodeId("another"), "no data", Rebuilding.Amount.UNKNOWN);

  private PatroniStatus() {}

  static MemberStatus of(EtcdHost host) {
    var postgres = host.postgres;
    var isPrimary = postgres.phase == Postgres.Phase.PRIMARY;
    var end = postgres.wal.map(Wal::position).map(Position::lsn);
    var received = end.filter(_ -> !isPrimary);
    var streams = postgres.replication.silence().isPresent();
    return new MemberStatus(
        host.id,
        "0.1.0",
        host.id.value(),
        Optional.of(host.address),
        postgres.runs() ? PgState.RUNNING : PgState.STOPPED,
        postgres
            .wal
            .map(_ -> isPrimary ? PgRole.PRIMARY : PgRole.REPLICA)
            .orElse(PgRole.UNINITIALIZED),
        Optional.of(COPY).filter(_ -> postgres.phase == Postgres.Phase.NONE),
        postgres.wal.map(Wal::timeline),
        end.filter(_ -> isPrimary),
        received,
        received,
        streams ? Optional.of("streaming") : Optional.empty(),
        postgres.wal.map(Wal::systemIdentifier),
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
