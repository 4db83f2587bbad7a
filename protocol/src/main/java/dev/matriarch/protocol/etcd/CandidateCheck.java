package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.etcd.state.RaceVerdict;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.BootstrapData;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether this member may acquire the leader key. The first matching rule applies.
 *
 * <p>The rules are those of Patroni's leader race, so that both kinds of agent agree in a mixed
 * cluster. In addition, Matriarch waits until the last leader's lease has expired by the local
 * clock, because etcd can revoke a lease early. It defers to another standby only until a deadline,
 * and then fetches the WAL that it lacks, or what it can get of it.
 *
 * <p>For example, in asynchronous mode with a {@code ttl} of 30 s, the key of the leader a vanishes
 * 10 s after b last saw it. Then b waits for another 20 s, because a may still count on its lease.
 * If b is within {@code maximum_lag_on_failover}, it next queries the members. It defers to c if c
 * may lead and has WAL up to 120 while b has 100. If c has the tag {@code nofailover} instead, b
 * campaigns.
 */
final class CandidateCheck {
  /** How soon to check again while waiting for standbys to stop receiving WAL. */
  private static final Duration RECHECK_INTERVAL = Duration.ofMillis(200);

  private static final Position NOTHING = new Position(0, Lsn.ZERO);

  private static final String LAGS = "the replication lag exceeds maximum_lag_on_failover";
  private static final String TOO_FEW =
      "too few synchronous standbys are reachable to confirm that this member has all commits";

  private final RaceView view;
  private final EtcdKeys keys;
  private final Optional<FailoverKey> request;
  private final Optional<Acknowledged> acknowledged;

  private CandidateCheck(RaceView view) {
    this.view = view;
    keys = view.memory().keys();
    request = keys.failover().value().filter(it -> it.scheduledAt().isEmpty());
    acknowledged = isForced() ? Optional.empty() : Acknowledged.of(view);
  }

  static RaceVerdict judge(RaceView view) {
    return new CandidateCheck(view).judge();
  }

  /** Why this member cannot become the leader, regardless of the others' WAL positions. */
  static Optional<String> obstacle(RaceView view) {
    return new CandidateCheck(view).obstacle();
  }

  /**
   * Why this member cannot be the leader even if the leader key already has its name. An old backup
   * may have replaced its data while the agent was down.
   */
  static Optional<String> unfitness(RaceView view) {
    var check = new CandidateCheck(view);
    return check
        .unfitness()
        .or(() -> Optional.of(LAGS).filter(_ -> !check.runsAsPrimary() && check.lagsTooFar()));
  }

  /** Whether an operator has requested a failover to this member while there was no leader. */
  static boolean isForced(RaceView view) {
    return new CandidateCheck(view).isForced();
  }

  /** As in Patroni: a primary that has lost the leader key but sends WAL may take it back. */
  static boolean backsOff(EtcdMemory memory, LocalPostgres local, EtcdTiming timing, Duration now) {
    return timing.raceBackoff().isPositive()
        && local.replication().receives()
        && local.replication().fencedFor().isEmpty()
        && !memory.released()
        && !memory.keys().mode().isPaused()
        && memory.keys().failover().value().flatMap(FailoverKey::member).isEmpty()
        && now.compareTo(memory.leaseExpiry(timing.ttl()).plus(timing.raceBackoff())) < 0;
  }

  private RaceVerdict judge() {
    var obstacle = obstacle();
    if (obstacle.isPresent()) {
      return new RaceVerdict.Defer(obstacle.get());
    }
    var unbound = EtcdPauseRules.unbound(keys).filter(it -> !it.equals(view.self()));
    if (unbound.isPresent() && !isForced()) {
      return new RaceVerdict.Defer(
          ("%s was the last leader, and its PostgreSQL may still be running as primary after a"
                  + " pause. Start its agent, or fail over to another member.")
              .formatted(unbound.get()));
    }
    // An empty member waits less: its bootstrap leaves the data of a late member untouched.
    var free =
        hadLeader() || !view.local().hasNoData()
            ? view.memory().leaseExpiry(view.timing().ttl())
            : view.memory().leaderSeenAt().plus(view.timing().loopWait());
    var isOwn = runsAsPrimary() && EtcdPauseRules.unbound(keys).equals(Optional.of(view.self()));
    if (mustWait() && !isOwn && view.now().compareTo(free) < 0) {
      return new RaceVerdict.Wait(
          free,
          hadLeader()
              ? "the previous leader's lease may not have expired"
              : "the bootstrap waits for other members to register, in case they have data");
    }
    // A watch can fail unnoticed, and the transaction does not compare the member keys.
    if (!hadLeader() && mustWait() && view.memory().readAt().compareTo(free) < 0) {
      return new RaceVerdict.Read(view.now().plus(RECHECK_INTERVAL));
    }
    if (backsOff(view.memory(), view.local(), view.timing(), view.now())) {
      return new RaceVerdict.Wait(
          view.now().plus(RECHECK_INTERVAL),
          "the primary is still sending WAL (primary_race_backoff)");
    }
    if (acknowledged.isPresent()) {
      return synchronous(acknowledged.get());
    }
    if (continuesInPause() || (isRequested(view.self()) && view.memory().released())) {
      return new RaceVerdict.Campaign(reason());
    }
    if (lagsTooFar()) {
      return new RaceVerdict.Defer(LAGS, hasDiverged());
    }
    return view.answers().map(this::compare).orElseGet(RaceVerdict.Ask::new);
  }

  /**
   * Missing WAL is harmless if none of it was acknowledged, so the lag limit only guards against
   * data that was restored by hand.
   */
  private RaceVerdict synchronous(Acknowledged rules) {
    var obstacle = rules.obstacle();
    if (obstacle.isPresent()) {
      return new RaceVerdict.Defer(obstacle.get());
    }
    return view.answers()
        .map(answers -> {
          if (rules.hasAllCommits(answers)) {
            return lag() <= view.local().lagMaxBytes() || rules.toleratesRestore(answers)
                ? compare(answers)
                : new RaceVerdict.Defer(LAGS, hasDiverged());
          }
          var missing = rules.missingWal(answers, isRequested(view.self()));
          if (missing.isPresent()) {
            return new RaceVerdict.Fetch(missing.get());
          }
          return rules.enoughAnswered(answers)
              ? new RaceVerdict.Wait(view.now().plus(RECHECK_INTERVAL), TOO_FEW)
              : new RaceVerdict.Defer(TOO_FEW);
        })
        .orElseGet(RaceVerdict.Ask::new);
  }

  private Optional<String> obstacle() {
    if (view.memory().full()) {
      return Optional.of("etcd's database is full");
    }
    if (keys.mode().isPaused()
        && !isRequested(view.self())
        && !runsAsPrimary()
        && !continuesInPause()) {
      return Optional.of("the cluster is paused");
    }
    return RaceView.failsafeAllows(view.memory(), view.self())
        ? unfitness().or(this::bootstrapObstacle)
        : Optional.of(
            "this member is not in the etcd key 'failsafe', so a leader may still be running");
  }

  /**
   * Whether this member still acts as the leader of a paused standby cluster, so that taking the
   * key changes nothing in PostgreSQL. Without {@code standby_cluster}, or during a demotion, the
   * winner would be promoted.
   */
  private boolean continuesInPause() {
    return keys.mode() == Mode.PAUSED
        && view.local().followsSource()
        && keys.config().value().filter(StandbyCluster::isIn).isPresent()
        && SyncKeys.set(keys.sync()).isEmpty()
        && request.flatMap(FailoverKey::member).isEmpty();
  }

  private Optional<String> bootstrapObstacle() {
    return isBootstrapped() || runsAsPrimary() || isRequested(view.self())
        ? Optional.empty()
        : BootstrapData.obstacle(view.self(), view.memory().knownMembers().values());
  }

  private Optional<String> unfitness() {
    var identifier = keys.initialize().value();
    if (identifier.filter(String::isEmpty).isPresent()) {
      return Optional.of("another member is bootstrapping the cluster");
    }
    if (keys.sync().isUnreadable() || keys.initialize().isUnreadable()) {
      return Optional.of("could not parse the keys in etcd");
    }
    if (identifier.isPresent() && !identifier.equals(view.local().systemIdentifier())) {
      return Optional.of(
          view.local().hasData().isEmpty()
              ? "the data directory has not been examined yet"
              : "this member has no data of this cluster");
    }
    if (identifier.isEmpty()
        && view.local().hasNoData()
        && anotherMemberHasData()
        && !isRequested(view.self())) {
      return Optional.of("another member has data, from which the cluster will be bootstrapped");
    }
    if (view.local().hasData().isEmpty() || (!view.local().promotable() && !runsAsPrimary())) {
      return Optional.of("this member cannot be promoted at the moment");
    }
    if (identifier.isPresent()
        && acknowledged.isPresent()
        && view.continuity() == Continuity.RECREATED) {
      return Optional.of(
          "this member's data was cloned or restored, and has not caught up with a leader");
    }
    return Leaderships.isOutdated(view.local(), view.memory())
            || (runsAsPrimary() && !SyncKeys.isLedBy(view.self(), keys.sync()))
        ? Optional.of("another member has been elected since; PostgreSQL must stop first")
        : Optional.empty();
  }

  private boolean runsAsPrimary() {
    return view.local().primaryOn().isPresent();
  }

  private boolean isBootstrapped() {
    return keys.initialize().value().isPresent();
  }

  private boolean hadLeader() {
    return isBootstrapped()
        || view.memory().lastLeader().isPresent()
        || keys.status().modified() > 0;
  }

  /**
   * After a leader, all wait for its lease unless it was released. Before the first leader, a
   * member without a running primary waits for the others to register their data.
   */
  private boolean mustWait() {
    return hadLeader() ? !view.memory().released() : !runsAsPrimary();
  }

  /** Includes a leader that wrote WAL and failed before it stored the system identifier. */
  private boolean anotherMemberHasData() {
    return keys.status().value().filter(it -> it.end().compareTo(Lsn.ZERO) > 0).isPresent()
        || view.memory().knownMembers().entrySet().stream()
            .filter(it -> !it.getKey().equals(view.self()))
            .anyMatch(it -> it.getValue().systemIdentifier().isPresent());
  }

  private boolean isRequested(NodeId node) {
    return request.flatMap(FailoverKey::member).equals(Optional.of(node));
  }

  /**
   * A request that names no current leader is a manual failover, which accepts the loss of commits.
   */
  private boolean isForced() {
    return isRequested(view.self()) && request.flatMap(FailoverKey::leader).isEmpty();
  }

  private boolean lagsTooFar() {
    return !isRequested(view.self()) && lag() > view.local().lagMaxBytes();
  }

  /** How many bytes this member is behind the last position that a leader reported. */
  private long lag() {
    var end = keys.status().value().map(StatusKey::end).orElse(Lsn.ZERO);
    return isBootstrapped()
        ? view.local().position().map(this::undivergedEnd).orElse(Lsn.ZERO).bytesBehind(end)
        : 0;
  }

  private RaceVerdict compare(Map<NodeId, PeerAnswer> answers) {
    for (var entry : answers.entrySet()) {
      if (entry.getValue().primary()) {
        return new RaceVerdict.Defer(entry.getKey() + " is running as primary");
      }
    }
    if (isRequested(view.self())) {
      return new RaceVerdict.Campaign(reason());
    }
    var missing = new ArrayList<ElectionOrders.Fetch>();
    for (var entry : answers.entrySet()) {
      var node = entry.getKey();
      var theirs = entry.getValue();
      var canLead = theirs.running() && theirs.tags().mayLead();
      if (acknowledged.filter(it -> !it.isRival(node)).isPresent()) {
        continue;
      }
      var ahead = ahead(theirs);
      // A requested candidate that is behind may lack acknowledged commits, so do not defer to it.
      var isBehind = acknowledged.isPresent() && ahead < 0;
      if (canLead && isRequested(node) && !isBehind && awaits(node)) {
        return new RaceVerdict.Defer(node + " is the candidate that an operator requested");
      }
      if (isRequested(node) && theirs.tags().mayLead() && wasJustReleased()) {
        return new RaceVerdict.Wait(
            view.now().plus(RECHECK_INTERVAL),
            node + " is the candidate that an operator requested, and is not ready yet");
      }
      if (canLead && ahead > 0) {
        if (awaits(node) || !canFetch()) {
          return new RaceVerdict.Defer(node + " has more WAL", endsLaterThan(theirs));
        }
        var order = new ElectionOrders.Fetch(node, theirs.position().orElseThrow());
        if (!FetchRules.has(view.local(), order)) {
          if (!mayLose(order)) {
            return new RaceVerdict.Fetch(order);
          }
          missing.add(order);
        }
      }
      if (canLead && ahead == 0 && awaits(node)) {
        var lost = lostTie(node, theirs.tags().failoverPriority());
        if (lost.isPresent()) {
          return lost.get();
        }
      }
    }
    var campaign = new RaceVerdict.Campaign(reason());
    return missing.isEmpty() ? campaign : new RaceVerdict.Overtake(missing, campaign);
  }

  /**
   * In synchronous mode, the proof has shown that this WAL holds no acknowledged commit. Otherwise
   * the lag limit counts from the other member's position, because the leader's last may be old.
   */
  private boolean mayLose(ElectionOrders.Fetch order) {
    var own = end(view.local().position());
    return acknowledged.isPresent()
        || own.bytesBehind(undivergedEnd(order.upTo())) <= view.local().lagMaxBytes();
  }

  /** Between members with the same WAL, the site decides, then the priority, then the name. */
  private Optional<RaceVerdict> lostTie(NodeId other, int priority) {
    var bySite = Integer.compare(siteRank(other), siteRank(view.self()));
    if (bySite != 0) {
      return Optional.<RaceVerdict>of(new RaceVerdict.Defer(other + " is on the preferred site"))
          .filter(_ -> bySite > 0);
    }
    if (priority != view.local().priority()) {
      return Optional.<RaceVerdict>of(new RaceVerdict.Defer(other + " has a higher priority"))
          .filter(_ -> priority > view.local().priority());
    }
    return Optional.<RaceVerdict>of(
            new RaceVerdict.Wait(
                view.now().plus(RECHECK_INTERVAL),
                other + " is an equal candidate, and goes first by name"))
        .filter(_ -> breaksTies() && precedesByName(other));
  }

  /** Higher for the last leader's site. If a switchover names another, that one comes last. */
  private int siteRank(NodeId member) {
    var site = siteOf(member);
    var current =
        keys.status().value().flatMap(StatusKey::site).or(() -> lastLeader().flatMap(this::siteOf));
    var wanted = request.flatMap(FailoverKey::site).or(() -> current);
    if (site.isPresent() && site.equals(wanted)) {
      return 1;
    }
    return site.isPresent() && site.equals(current) ? -1 : 0;
  }

  private Optional<NodeId> lastLeader() {
    return view.memory().lastLeader().map(it -> new NodeId(it.name()));
  }

  /**
   * Whether a member that goes first may still be about to take the key. A Patroni that has
   * released it stays out of the race, or would take it, fail and release it again.
   */
  private boolean awaits(NodeId other) {
    var memory = view.memory();
    if (memory.released() && lastLeader().equals(Optional.of(other)) && !runsMatriarch(other)) {
      return false;
    }
    var timing = view.timing();
    var waited = view.now().minus(memory.deferringSince(timing.ttl()));
    var limit =
        timing.raceBackoff().plus(timing.loopWait()).plus(ElectionTiming.ETCD_DEFERRAL_TIMEOUT);
    return waited.compareTo(limit) < 0;
  }

  private boolean canFetch() {
    return isBootstrapped()
        && !keys.mode().isPaused()
        && !runsAsPrimary()
        && view.local().position().isPresent()
        && !hasDiverged();
  }

  private boolean wasJustReleased() {
    return view.memory().released()
        && view.now()
                .compareTo(view.memory().leaderSeenAt().plus(ElectionTiming.ETCD_SUCCESSOR_TIMEOUT))
            < 0;
  }

  private boolean breaksTies() {
    return view.now()
            .compareTo(
                view.memory().leaseExpiry(Duration.ZERO).plus(ElectionTiming.ETCD_TIE_TIMEOUT))
        < 0;
  }

  /** The last tie-break of the forecast. Patroni has none, and the lost leader gets none. */
  private boolean precedesByName(NodeId other) {
    return other.compareTo(view.self()) < 0
        && runsMatriarch(other)
        && lastLeader().filter(it -> !it.equals(other)).isPresent()
        && !runsAsPrimary();
  }

  private boolean runsMatriarch(NodeId node) {
    var member = keys.members().get(node);
    return member != null && member.runsMatriarch();
  }

  private Optional<String> siteOf(NodeId member) {
    return Optional.ofNullable(view.memory().knownMembers().get(member))
        .flatMap(it -> it.tags().site());
  }

  /** Positive if the other member has more WAL of the cluster's current history than this one. */
  private int ahead(PeerAnswer answer) {
    var theirs = answer.position();
    var mine = view.local().position();
    return acknowledged.isPresent()
        ? theirs.orElse(NOTHING).compareTo(mine.orElse(NOTHING))
        : theirs
            .map(this::undivergedEnd)
            .orElse(Lsn.ZERO)
            .compareTo(mine.map(this::undivergedEnd).orElse(Lsn.ZERO));
  }

  /**
   * Compares bare LSNs, as Patroni does. Diverged WAL can end later and still contain less of the
   * current history.
   */
  private boolean endsLaterThan(PeerAnswer answer) {
    return end(view.local().position()).compareTo(end(answer.position())) > 0;
  }

  private static Lsn end(Optional<Position> position) {
    return position.map(Position::lsn).orElse(Lsn.ZERO);
  }

  private boolean hasDiverged() {
    return view.local()
        .position()
        .filter(it -> undivergedEnd(it).compareTo(it.lsn()) < 0)
        .isPresent();
  }

  /** The reason for the history. A switchover has the same words as with the built-in election. */
  private String reason() {
    var given = view.memory().releaseReason();
    if (given.isPresent() && isBootstrapped() && !isForced()) {
      return "the leader handed over: " + given.get();
    }
    if (isRequested(view.self())) {
      return "an operator's order";
    }
    var last = view.memory().lastLeader().map(it -> it.name()).orElse("the last leader");
    if (!isBootstrapped()) {
      return HistoryEntry.BOOTSTRAP;
    }
    return view.memory().released() ? last + " has given up" : "the lease of the leader has ended";
  }

  /** The position without the diverged WAL beyond the point where the cluster left its timeline. */
  private Lsn undivergedEnd(Position position) {
    var end = position.lsn();
    for (var row : keys.history().value().orElse(List.<HistoryRow>of())) {
      if (row.timeline() >= position.timeline() && row.fork().compareTo(end) < 0) {
        end = row.fork();
      }
    }
    return end;
  }
}
