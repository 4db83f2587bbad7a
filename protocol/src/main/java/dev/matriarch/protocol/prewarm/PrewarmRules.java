package dev.matriarch.protocol.prewarm;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Optional;

/** Which member lists its hot blocks, and which members read them. */
public final class PrewarmRules {
  /**
   * The longest time that a switchover waits for its successor's cache. The REST API has to answer
   * within a minute.
   */
  public static final Duration SWITCHOVER_WAIT = Duration.ofSeconds(30);

  private static final long REPLAY_BACKLOG_MAX_BYTES = 64L << 20;

  private PrewarmRules() {}

  /** In a pause or a procedure, the server is not the agent's to query. */
  public static boolean publishes(NodeView view) {
    return takesPart(view)
        && view.holdsLease()
        && view.self().role().leads()
        && !view.pause()
        && view.self().procedure().isEmpty();
  }

  /** Whether this member keeps the hot blocks cached. It does so during a failover too. */
  public static boolean keepsWarm(NodeView view) {
    return takesPart(view) && view.self().role() == PgRole.REPLICA && view.self().tags().mayLead();
  }

  /** Whether it may use the disk for that. A promotion and the replay of WAL come first. */
  public static boolean mayRead(NodeView view) {
    return keepsWarm(view)
        && otherLeader(view).isPresent()
        && view.self().replicates()
        && view.self().toReplay() <= REPLAY_BACKLOG_MAX_BYTES;
  }

  /** The member to ask for the list; empty if the leader runs Patroni. */
  public static Optional<NodeId> source(NodeView view) {
    return otherLeader(view).filter(MemberStatus::runsMatriarch).map(MemberStatus::node);
  }

  /** How much longer than usual the request may take. */
  public static Duration longestWait(SwitchoverRequest request, DynamicSettings settings) {
    return request.kind() == SwitchoverRequest.Kind.SWITCHOVER && settings.prewarmRate() > 0
        ? SWITCHOVER_WAIT
        : Duration.ZERO;
  }

  private static Optional<MemberStatus> otherLeader(NodeView view) {
    return view.leader()
        .filter(it -> !it.equals(view.self().node()))
        .flatMap(view::statusIfReachable);
  }

  private static boolean takesPart(NodeView view) {
    return view.settings().prewarmRate() > 0 && view.self().state() == PgState.RUNNING;
  }
}
