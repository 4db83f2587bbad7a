package dev.matriarch.protocol.lifecycle.report;

import dev.matriarch.protocol.candidate.Candidate;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.standby.FeedRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.PinnedData;
import dev.matriarch.protocol.lifecycle.state.server.KnownData;
import dev.matriarch.protocol.lifecycle.sync.ProofRules;
import dev.matriarch.protocol.lifecycle.turn.NodeInvariants;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.WalFenceRules;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.ConfirmedWal;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;

/**
 * What the election is told about the local PostgreSQL.
 *
 * <p>The timeline is reported whenever PostgreSQL is, or may be about to become, a primary. A
 * position is reported only for data that was observed and has not been replaced since.
 *
 * <p>For example, a standby showed position 100 when a fence was requested, and has received up to
 * 120 since. While the fence closes, the report has no position, because 100 would hide a confirmed
 * commit. It then has the measured 120.
 */
public record ElectionReport(
    NodeState node, Instance instance, LocalPostgres before, Duration now) {
  /** Tells the election what has changed. */
  public static void send(NodeTurn turn) {
    var local = of(turn.node(), turn.now);
    if (!turn.reported.local().equals(Optional.of(local))) {
      NodeInvariants.checkReport(turn.node(), local, turn.now);
      turn.reported = turn.reported.with(local);
      turn.emit(new NodeEffect.Report(local));
    }
  }

  static LocalPostgres of(NodeState node, Duration now) {
    return new ElectionReport(
            node, node.instance(now), node.reported().local().orElse(LocalPostgres.UNKNOWN), now)
        .local();
  }

  /** Why this node must not lead, whatever its data. */
  public static Optional<String> obstacle(NodeState node, Duration now) {
    return node.readings()
        .guardian()
        .obstacle()
        .or(() -> node.eligibility().refusal(now))
        .or(new PinnedData(node)::obstacle)
        .or(node.postgres()::ahead);
  }

  private LocalPostgres local() {
    var tags = node.effectiveTags();
    var rebuilding = node.work().rebuildsData();
    var hasPosition = !rebuilding && !isUnfenced() && node.postgres().kept().isEmpty();
    var position = hasPosition ? position() : Optional.<Position>empty();
    // Data with an unknown end may be ahead of the other members or behind them.
    var able =
        (instance instanceof Instance.Empty || (position.isPresent() && !instance.isDown()))
            && Candidate.isEligibleOnceMeasured(tags, MemberReport.ability(node, now))
            && node.yielding().to().isEmpty();
    var primaryOn = primaryOn();
    return new LocalPostgres(
        able,
        node.data().exists(),
        primaryOn,
        position,
        rebuilding ? Optional.empty() : node.data().systemIdentifier(),
        tags.failoverPriority(),
        // What a standby leader lacks, it gets from the source.
        node.followsSource() ? Long.MAX_VALUE : node.dynamic().maximumLagOnFailoverBytes(),
        replication(),
        primaryOn.isEmpty() || endsWithLease() ? node.orders().guardFor() : Optional.empty(),
        node.isOnLeadersSite(),
        node.postgres().generation(),
        node.data() instanceof KnownData.Disowned,
        node.readings().archivedTimeline(),
        node.requests().releases(),
        followsSource());
  }

  /** PostgreSQL shows no upstream for a source that has only an archive. */
  private boolean followsSource() {
    var source = node.dynamic().standbyCluster().map(StandbyCluster::id);
    return source.isPresent()
        && instance instanceof Instance.Standby standby
        && standby.upstream().or(node.walFence()::upstream).equals(source);
  }

  /**
   * Whether the position is withheld because a requested fence was skipped, as a passive standby
   * does. If its tag is then removed, the position stays withheld until the fence closes.
   */
  private boolean isUnfenced() {
    return FeedRules.skipsFence(node, instance)
        || (node.orders().fenceFor().isPresent()
            && node.fenceState() == HaView.FenceState.OPEN
            && primaryOn().isEmpty()
            && node.data() instanceof KnownData.Sampled
            && before.position().isEmpty());
  }

  /**
   * Whether this member holds the lease, and the guardian's deadline lies ahead. A deadline without
   * the lease proves nothing: a restarted agent assumes one, also in a pause.
   */
  private boolean endsWithLease() {
    return node.holdsLease()
        && node.readings().guardian().deadline() instanceof HaView.GuardianDeadline.In(var left)
        && left.isPositive();
  }

  private LocalPostgres.Replication replication() {
    var work = node.work();
    var waitsFor =
        instance instanceof Instance.Primary
            ? node.sync().waitsFor()
            : Optional.<SyncView.Postgres>empty();
    var settings = new HashSet<Optional<SyncSet>>();
    waitsFor
        .filter(it -> !it.inUse().isEmpty())
        .ifPresent(it -> {
          it.inUse().forEach(setting -> settings.add(setting.asSet(node.syncSet())));
          settings.add(it.requested().asSet(node.syncSet()));
        });
    var fenceFor = node.orders().fenceFor();
    return new LocalPostgres.Replication(
        work.rebuildsData() ? Optional.empty() : node.postgres().incarnation(),
        fenceFor.isPresent() && mayPromise() ? fenceFor : Optional.empty(),
        work.isIdle() && instance instanceof Instance.Standby standby
            ? standby.source()
            : Optional.empty(),
        work.isIdle() && receives(),
        settings,
        waitsFor.flatMap(SyncView.Postgres::proven),
        node.data() instanceof KnownData.Measured it ? it.covers() : Optional.empty(),
        node.data() instanceof KnownData.Sampled sampled && !sampled.coversDisk(),
        work.is(Operation.FETCH),
        waitsFor.flatMap(it -> it.requested().waitsFor()).flatMap(this::confirmed),
        node.postgres().kept());
  }

  /** A standby that has not passed the fork would report its WAL on the parent timeline. */
  private Optional<Position> confirmed(SyncSet waitsFor) {
    return node.postgres()
        .status()
        .flatMap(it -> ConfirmedWal.of(waitsFor, it.walSenders()))
        .filter(it -> ProofRules.isBeyondFork(node, it))
        .flatMap(end -> node.postgres().primary().map(it -> new Position(it.timeline(), end)))
        .filter(it -> it.timeline() == node.timeline());
  }

  /** Whether the requested fence is in effect, or this server needs none. */
  private boolean mayPromise() {
    return node.isForeign(instance)
        || FeedRules.skipsFence(node, instance)
        || WalFenceRules.isFenced(instance, node.fenceState(), node.work().busy());
  }

  /**
   * Whether the WAL receiver has had a message within a quarter of {@code suspicion}. Messages from
   * the leader's PostgreSQL distinguish a dead agent from a dead host.
   */
  private boolean receives() {
    var recently = Duration.ofNanos(node.dynamic().detection().suspicion().toNanos() / 4);
    return node.postgres()
        .standby()
        .flatMap(InstanceStatus.Standby::walReceiver)
        .flatMap(InstanceStatus.WalReceiver::silence)
        .filter(it -> it.compareTo(recently) < 0)
        .isPresent();
  }

  private Optional<Integer> primaryOn() {
    return node.work()
        .becomingPrimaryOn()
        .or(() ->
            switch (instance) {
              case Instance.Absent _,
                  Instance.Empty _,
                  Instance.Unusable _,
                  Instance.Stopped _,
                  Instance.Killed _,
                  Instance.Standby _ ->
                  Optional.empty();
              case Instance.Primary(_, var position) -> Optional.of(position.timeline());
              case Instance.Promoting(var timeline) -> Optional.of(timeline);
              case Instance.Starting _, Instance.Unresponsive _ ->
                  instance.runsAsPrimary() ? lastTimeline() : Optional.empty();
              case Instance.Unobserved _ ->
                  node.postgres().wasPrimary() ? lastTimeline() : Optional.empty();
            });
  }

  private Optional<Integer> lastTimeline() {
    return before.primaryOn().or(() -> Optional.of(node.timeline()).filter(it -> it > 0));
  }

  private Optional<Position> position() {
    // A member that has missed the record with the synchronous set is fenced too.
    var synchronous = node.isSynchronous() || node.orders().fenceFor().isPresent();
    var fence = node.walFence();
    // Without a position, no standby follows before the promotion has ended.
    if (instance instanceof Instance.Promoting && synchronous && !fence.atRecordBoundary()) {
      return Optional.empty();
    }
    return switch (node.data()) {
      case KnownData.Uninspected _, KnownData.Empty _, KnownData.Disowned _, KnownData.Unknown _ ->
          Optional.empty();
      case KnownData.Measured(_, var end, _) -> Optional.of(end);
      case KnownData.ShutDown(_, var end) -> synchronous ? Optional.of(end) : Optional.empty();
      case KnownData.Sampled(_, var position, _) when instance instanceof Instance.Primary ->
          Optional.of(position);
      // Behind a fence only the measured position counts: a lower one would hide WAL.
      case KnownData.Sampled(_, var position, var coversDisk) ->
          !synchronous || (coversDisk && !fence.isClosed())
              ? Optional.of(fence.position(position))
              : Optional.empty();
    };
  }
}
