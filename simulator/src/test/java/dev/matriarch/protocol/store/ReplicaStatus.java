package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Optional;
import java.util.Set;

/** The status that a running replica publishes in its member key. */
public final class ReplicaStatus {
  private ReplicaStatus() {}

  public static MemberStatus of(NodeId node, long received) {
    return of(node, received, false);
  }

  static MemberStatus paused(NodeId node) {
    return of(node, 100, true);
  }

  private static MemberStatus of(NodeId node, long received, boolean paused) {
    return new MemberStatus(
        node,
        "0.1.0",
        "http://10.0.0.1:8008/patroni",
        Optional.empty(),
        PgState.RUNNING,
        PgRole.REPLICA,
        Optional.empty(),
        Optional.of(1),
        Optional.empty(),
        Optional.of(new Lsn(received)),
        Optional.of(new Lsn(received)),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(150_000),
        Tags.NONE,
        false,
        paused,
        false,
        "",
        Set.of(),
        Optional.of(1L),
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
