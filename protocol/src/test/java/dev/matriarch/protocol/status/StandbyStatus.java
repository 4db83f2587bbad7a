package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import java.util.Optional;
import java.util.Set;

/** What a standby says of itself, for tests of who is to lead next. */
public final class StandbyStatus {
  private StandbyStatus() {}

  public static MemberStatus of(
      NodeId node,
      Optional<String> replication,
      long received,
      Tags tags,
      Optional<Endpoint> postgres,
      boolean ready,
      Optional<EarlyFollowers> earlyFollowers,
      Optional<Ability> ability) {
    return of(
        node,
        replication,
        received,
        received,
        tags,
        postgres,
        ready,
        earlyFollowers,
        ability,
        PgRole.REPLICA,
        1);
  }

  /** The status of the standbys' leader. */
  public static MemberStatus ofPrimary(
      NodeId node, int timeline, boolean ready, Optional<EarlyFollowers> earlyFollowers) {
    return of(
        node,
        Optional.empty(),
        100,
        100,
        Tags.NONE,
        Optional.empty(),
        ready,
        earlyFollowers,
        Optional.empty(),
        PgRole.PRIMARY,
        timeline);
  }

  /** A standby that is, or is not, ready to be followed before a switchover. */
  public static MemberStatus ofSuccessor(NodeId node, boolean ready) {
    return of(
        node,
        Optional.empty(),
        100,
        Tags.NONE,
        Optional.empty(),
        ready,
        Optional.empty(),
        Optional.empty());
  }

  /** A streaming standby whose replay is behind. */
  public static MemberStatus replaying(
      NodeId node, Endpoint postgres, long received, long replayed) {
    return of(
        node,
        Optional.of("streaming"),
        received,
        replayed,
        Tags.NONE,
        Optional.of(postgres),
        false,
        Optional.empty(),
        Optional.empty(),
        PgRole.REPLICA,
        1);
  }

  private static MemberStatus of(
      NodeId node,
      Optional<String> replication,
      long received,
      long replayed,
      Tags tags,
      Optional<Endpoint> postgres,
      boolean ready,
      Optional<EarlyFollowers> earlyFollowers,
      Optional<Ability> ability,
      PgRole role,
      int timeline) {
    return new MemberStatus(
        node,
        "0.1.0",
        "http://10.0.0.1:8008/patroni",
        postgres,
        PgState.RUNNING,
        role,
        Optional.empty(),
        Optional.of(timeline),
        Optional.empty(),
        Optional.of(new Lsn(received)),
        Optional.of(new Lsn(replayed)),
        replication,
        Optional.empty(),
        Optional.empty(),
        Optional.of(150_000),
        tags,
        false,
        false,
        ready,
        "",
        Set.of(),
        Optional.of(1L),
        ability,
        Optional.empty(),
        Optional.empty(),
        earlyFollowers,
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
