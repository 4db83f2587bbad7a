package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Set;

/**
 * What a member has learned since the leader's last heartbeat.
 *
 * @param evidenceAt when {@code evidence} was last confirmed
 * @param quorumAt when a majority of the voters was last known to be reachable
 * @param reachable the voters that were heard since then
 * @param reconnectedAt when this member reached a majority again after it had been cut off
 * @param askAt when the other members are next asked for a sign of life
 * @param cautiousUntil the timeouts are doubled until then, because of a recent failover
 */
@RecordBuilder
public record Suspicion(
    Evidence evidence,
    Duration evidenceAt,
    Duration quorumAt,
    Set<NodeId> reachable,
    Duration reconnectedAt,
    Duration askAt,
    Duration cautiousUntil)
    implements SuspicionBuilder.With {

  /** The state of an agent that has just started. */
  public static Suspicion since(Duration now) {
    return new Suspicion(Evidence.NO_ANSWER, now, now, Set.of(), now, now, now);
  }

  /** Resets the suspicion on contact with the leader, which reports whether it runs a primary. */
  public Suspicion cleared(Duration now, boolean primary) {
    var known = primary ? Evidence.NO_ANSWER : Evidence.NO_PRIMARY;
    return new Suspicion(known, now, now, Set.of(), now, now, cautiousUntil);
  }

  public Suspicion with(Evidence found, Duration now) {
    return with().evidence(found).evidenceAt(now).build();
  }

  public Suspicion reaching(Set<NodeId> voters) {
    var all = OrderedCopy.set(voters);
    return withReachable(all);
  }

  public Suspicion withQuorum(Duration now, boolean wasCutOff) {
    var reconnected = wasCutOff ? now : reconnectedAt;
    return with().quorumAt(now).reachable(Set.of()).reconnectedAt(reconnected).build();
  }

  public Suspicion askingAt(Duration next) {
    return withAskAt(next);
  }

  public Suspicion cautiousUntil(Duration until) {
    return withCautiousUntil(until);
  }
}
