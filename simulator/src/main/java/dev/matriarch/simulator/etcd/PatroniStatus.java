package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.Postgres;
import java.util.Optional;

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
    return MemberStatus.builder(host.id)
        .version("0.1.0")
        .apiUrl(host.id.value())
        .postgres(Optional.of(host.address))
        .state(postgres.runs() ? PgState.RUNNING : PgState.STOPPED)
        .role(
            postgres
                .wal
                .map(_ -> isPrimary ? PgRole.PRIMARY : PgRole.REPLICA)
                .orElse(PgRole.UNINITIALIZED))
        .rebuilding(Optional.of(COPY).filter(_ -> postgres.phase == Postgres.Phase.NONE))
        .timeline(postgres.wal.map(Wal::timeline))
        .location(end.filter(_ -> isPrimary))
        .received(received)
        .replayed(received)
        .replicationState(streams ? Optional.of("streaming") : Optional.empty())
        .systemIdentifier(postgres.wal.map(Wal::systemIdentifier))
        .paused(host.agent.knowsPause())
        .ready(isPrimary)
        .transport("pekko://matriarch@%s:7400#1".formatted(host.id))
        .build();
  }
}
