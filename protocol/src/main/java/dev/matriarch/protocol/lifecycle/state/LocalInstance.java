package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.lifecycle.state.server.Logins;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.sync.IncarnationName;
import java.time.Duration;
import java.util.Optional;

/** Combines the last observation of PostgreSQL with what the agent is doing to it. */
record LocalInstance(NodeState node, Duration now) {
  Instance instance() {
    if (node.member().witness()) {
      return new Instance.Absent();
    }
    if (node.work().is(Operation.PROMOTE)) {
      return promoting();
    }
    return new PinnedData(node)
        .mismatch()
        .<Instance>map(Instance.Unusable::new)
        .or(() -> node.postgres().seen().map(this::instance))
        .orElseGet(Instance.Unobserved::new);
  }

  private Instance instance(Observation.Seen seen) {
    return switch (seen) {
      case Observation.Seen.NoData(var remains, var toRestore, var hasBackup, var wasPromoted) ->
          new Instance.Empty(remains, toRestore, hasBackup, wasPromoted);
      case Observation.Seen.Unusable(var reason, var mayRun) ->
          new Instance.Unusable(reason, mayRun);
      // It is moved aside for a copy, like the remains of a failed one.
      case Observation.Seen.Down _ when node.hasSupersededData() -> new Instance.Empty(true);
      case Observation.Seen.Down(var id, var newest, var shutdown) ->
          new Instance.Stopped(id, newest.timeline(), shutdown);
      case Observation.Seen.Killed() -> new Instance.Killed();
      case Observation.Seen.Starting starting -> starting(starting);
      case Observation.Seen.Promoting _ -> promoting();
      case Observation.Seen.Unresponsive(var id, _, var asPrimary) ->
          new Instance.Unresponsive(
              id, asPrimary || node.work().becomingPrimaryOn().isPresent(), silentFor(asPrimary));
      case Observation.Seen.Up(var status, _) ->
          switch (status.role()) {
            case InstanceStatus.Primary(var timeline, _, var flushed) ->
                new Instance.Primary(status.systemIdentifier(), new Position(timeline, flushed));
            case InstanceStatus.Standby standby -> standby(status.systemIdentifier(), standby);
          };
    };
  }

  /**
   * How long the server has not answered. A primary that answers a login, even with an error, is
   * not silent, and is not stopped for that.
   */
  private Duration silentFor(boolean asPrimary) {
    var since = node.postgres().silentSince().orElse(now);
    var logins = node.health().logins();
    if (!asPrimary || logins.last().isEmpty()) {
      return now.minus(since);
    }
    var answeredUntil =
        logins.fault().map(LoginFault::isAnswer).orElse(true)
            ? logins.at().plus(Logins.ANSWER_HOLDS)
            : logins.since();
    var silence = now.minus(answeredUntil.compareTo(since) > 0 ? answeredUntil : since);
    return silence.isNegative() ? Duration.ZERO : silence;
  }

  /** A measured standby can vote, follow and be promoted without accepting connections. */
  private Instance starting(Observation.Seen.Starting seen) {
    var id = seen.systemIdentifier();
    var isStandby =
        !seen.asPrimary()
            && id.isPresent()
            && node.postgres().observed().filter(Observation::shuttingDown).isEmpty();
    var end = node.data().measured();
    return isStandby && end.isPresent()
        ? new Instance.Standby(
            id.orElseThrow(), end.get(), true, Optional.empty(), Optional.empty(), Duration.ZERO)
        : new Instance.Starting(id, seen.asPrimary(), seen.awaitsWal());
  }

  private Instance promoting() {
    return new Instance.Promoting(node.work().becomingPrimaryOn().orElse(node.timeline()));
  }

  private Instance standby(String systemIdentifier, InstanceStatus.Standby standby) {
    var upstream = standby.upstream().endpoint().flatMap(node.members()::nodeAt);
    var sourceId = node.dynamic().standbyCluster().map(StandbyCluster::id);
    var source =
        sourceId.isPresent() && isNamedAsLeader(standby) ? sourceId : Optional.<NodeId>empty();
    // A standby that connects under an outdated name has to follow again.
    var isFollowing =
        upstream.isPresent() && standby.upstream().applicationName().equals(Optional.of(name()));
    return new Instance.Standby(
        systemIdentifier,
        node.data().measured().orElse(node.walFence().position(standby.position())),
        standby.received().isPresent(),
        isFollowing ? upstream : source,
        upstream.flatMap(it -> stream(standby, it)),
        now.minus(node.postgres().notStreamingSince().orElse(now)));
  }

  /** A receiver may outlive the setting with which it has connected. */
  private static Optional<WalSource> stream(InstanceStatus.Standby standby, NodeId upstream) {
    return standby
        .walReceiver()
        .filter(it -> standby.isStreaming() && it.sender().equals(standby.upstream().endpoint()))
        .map(it -> new WalSource(upstream, it.timeline()));
  }

  private boolean isNamedAsLeader(InstanceStatus.Standby standby) {
    var name = standby.upstream().applicationName();
    var source = node.dynamic().standbyCluster().orElseThrow();
    // A configured name may also be the one under which this member has followed another.
    return source.streamName().isPresent()
        ? name.equals(source.streamName()) && standby.upstream().servers().equals(source.hosts())
        : name.filter(it -> it.startsWith(StandbyCluster.applicationName(node.self(), "")))
            .isPresent();
  }

  private String name() {
    return IncarnationName.ofStandby(
        node.self(), node.dynamic().synchronous().mode(), node.postgres().incarnation());
  }
}
