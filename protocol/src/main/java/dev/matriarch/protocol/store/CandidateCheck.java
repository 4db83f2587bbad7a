package dev.matriarch.protocol.store;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.HistoryRow;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.protocol.store.state.RaceVerdict;
import dev.matriarch.protocol.store.state.StoreMemory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Whether a node may take the leader's key: the first row that fits.
 *
 * <p>The rows are those by which Patroni's members judge, so that both kinds agree in one cluster;
 * ours wait besides until the last leader's lease has ended by their own clock, for a store has
 * taken leases away too early.
 */
final class CandidateCheck {
  /** How soon others may have cut themselves off from WAL. */
  private static final Duration FENCING = Duration.ofMillis(200);

  private static final Duration SITE_GOES_FIRST = Duration.ofSeconds(5);
  private static final Position NOTHING = new Position(0, Lsn.ZERO);

  private static final String TOO_FEW =
      "too few synchronous standbys are reachable to confirm that this member has all commits";

  private final RaceView view;
  private final StoreKeys keys;
  private final Optional<FailoverKey> order;
  private final Optional<Acknowledged> acknowledged;

  private CandidateCheck(RaceView view) {
    this.view = view;
    keys = view.memory().keys();
    order = keys.failover().value().filter(it -> it.scheduledAt().isEmpty());
    acknowledged = Acknowledged.of(view).filter(_ -> !isForced());
  }

  static RaceVerdict judge(RaceView view) {
    return new CandidateCheck(view).judge();
  }

  /** What keeps this node from leading, whatever the others hold; for people. */
  static Optional<String> obstacle(RaceView view) {
    return new CandidateCheck(view).obstacle();
  }

  /** What keeps it from going on as the leader. */
  static Optional<String> unfitness(RaceView view) {
    return new CandidateCheck(view).unfitness();
  }

  /** As in Patroni: a primary that has lost the leader key but sends WAL may take it back. */
  static boolean backsOff(
      StoreMemory memory, LocalPostgres local, StoreTiming timing, Duration now) {
    return timing.raceBackoff().isPositive()
        && local.replication().receives()
        && local.replication().fencedFor().isEmpty()
        && !memory.released()
        && !PauseRules.isPaused(memory.keys())
        && memory.keys().failover().value().flatMap(FailoverKey::member).isEmpty()
        && now.compareTo(memory.free(timing.ttl()).plus(timing.raceBackoff())) < 0;
  }

  private RaceVerdict judge() {
    var obstacle = obstacle();
    if (obstacle.isPresent()) {
      return new RaceVerdict.KeepBack(obstacle.get());
    }
    var unbound = PauseRules.unbound(keys).filter(it -> !it.equals(view.self()));
    if (unbound.isPresent() && !isForced()) {
      return new RaceVerdict.KeepBack(
          ("%s was the last leader, and its PostgreSQL may still be running as primary after a"
                  + " pause. Start its agent, or fail over to another member.")
              .formatted(unbound.get()));
    }
    var free =
        wasLed()
            ? view.memory().free(view.timing().ttl())
            : view.memory().signAt().plus(view.timing().loopWait());
    var isOwn = isRunning() && PauseRules.unbound(keys).equals(Optional.of(view.self()));
    if (mustWait() && !isOwn && view.now().compareTo(free) < 0) {
      return new RaceVerdict.Wait(
          free,
          wasLed()
              ? "the previous leader's lease may not have expired"
              : "the bootstrap waits for loop_wait, in case another member has data");
    }
    if (backsOff(view.memory(), view.local(), view.timing(), view.now())) {
      return new RaceVerdict.Wait(
          view.now().plus(FENCING), "the primary is still sending WAL (primary_race_backoff)");
    }
    if (acknowledged.isPresent()) {
      return synchronous(acknowledged.get());
    }
    if (isOrdered(view.self()) && view.memory().released()) {
      return new RaceVerdict.Stand("an operator's order");
    }
    if (!isOrdered(view.self()) && lag() > view.local().lagMaxBytes()) {
      return new RaceVerdict.KeepBack(
          "the replication lag exceeds maximum_lag_on_failover", isLeft());
    }
    return view.answers().map(this::compare).orElseGet(RaceVerdict.Ask::new);
  }

  /** How much WAL is missing here does not matter, if nothing of it was acknowledged. */
  private RaceVerdict synchronous(Acknowledged rules) {
    var left = rules.obstacle();
    if (left.isPresent()) {
      return new RaceVerdict.KeepBack(left.get());
    }
    return view.answers()
        .map(answers -> {
          if (rules.isWhole(answers)) {
            return compare(answers);
          }
          return rules.isClose(answers)
              ? new RaceVerdict.Wait(view.now().plus(FENCING), TOO_FEW)
              : new RaceVerdict.KeepBack(TOO_FEW);
        })
        .orElseGet(RaceVerdict.Ask::new);
  }

  private Optional<String> obstacle() {
    if (view.memory().full()) {
      return Optional.of("etcd's database is full");
    }
    if (PauseRules.isPaused(keys) && !isOrdered(view.self()) && !isRunning()) {
      return Optional.of("the cluster is paused");
    }
    return RaceView.isAsked(view.memory(), view.self())
        ? unfitness()
        : Optional.of(
            "this member is not in the etcd key 'failsafe', so a leader may still be running");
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
        && view.local().hasNothing()
        && hasSomebodyData()
        && !isOrdered(view.self())) {
      return Optional.of("another member has data, from which the cluster will be bootstrapped");
    }
    if (view.local().hasData().isEmpty() || (!view.local().able() && !isRunning())) {
      return Optional.of("this member cannot be promoted at the moment");
    }
    return Leaderships.isOutdated(view.local(), view.memory())
            || (isRunning() && !SyncKeys.isLedBy(view.self(), keys.sync()))
        ? Optional.of("another member has been elected since; PostgreSQL must stop first")
        : Optional.empty();
  }

  private boolean isRunning() {
    return view.local().primaryOn().isPresent();
  }

  private boolean isFounded() {
    return keys.initialize().value().isPresent();
  }

  private boolean wasLed() {
    return isFounded() || view.memory().led().isPresent() || keys.status().modified() > 0;
  }

  /** Before anybody has led only who has no data waits, for who has some. */
  private boolean mustWait() {
    return wasLed() ? !view.memory().released() : view.local().hasNothing();
  }

  /** Also a leader that has written, and was gone before it said of which cluster it is. */
  private boolean hasSomebodyData() {
    return keys.status().value().filter(it -> it.end().compareTo(Lsn.ZERO) > 0).isPresent()
        || view.memory().company().entrySet().stream()
            .filter(it -> !it.getKey().equals(view.self()))
            .anyMatch(it -> it.getValue().systemIdentifier().isPresent());
  }

  private boolean isOrdered(NodeId node) {
    return order.flatMap(FailoverKey::member).equals(Optional.of(node));
  }

  /** Whoever names no leader takes the loss of commits into account. */
  private boolean isForced() {
    return isOrdered(view.self()) && order.flatMap(FailoverKey::leader).isEmpty();
  }

  /** Bytes that the last leader had and this node has not. */
  private long lag() {
    var end = keys.status().value().map(StatusKey::end).orElse(Lsn.ZERO);
    return isFounded()
        ? view.local().position().map(this::common).orElse(Lsn.ZERO).bytesBehind(end)
        : 0;
  }

  private RaceVerdict compare(Map<NodeId, PeerAnswer> answers) {
    for (var entry : answers.entrySet()) {
      if (entry.getValue().primary()) {
        return new RaceVerdict.KeepBack(entry.getKey() + " is running as primary");
      }
    }
    if (isOrdered(view.self())) {
      return new RaceVerdict.Stand("an operator's order");
    }
    for (var entry : answers.entrySet()) {
      var node = entry.getKey();
      var its = entry.getValue();
      var canLead = its.running() && its.tags().mayLead();
      if (acknowledged.filter(it -> !it.isRival(node)).isPresent()) {
        continue;
      }
      var ahead = ahead(its);
      // It may lack acknowledged commits, and must not lead then.
      var isLess = acknowledged.isPresent() && ahead < 0;
      if (canLead && isOrdered(node) && !isLess) {
        return new RaceVerdict.KeepBack(node + " is the candidate that an operator requested");
      }
      if (canLead && ahead > 0) {
        return new RaceVerdict.KeepBack(node + " has more WAL", endsLaterThan(its));
      }
      if (canLead && ahead == 0 && its.tags().failoverPriority() > view.local().priority()) {
        return new RaceVerdict.KeepBack(node + " has a higher priority");
      }
      if (canLead
          && ahead == 0
          && its.tags().failoverPriority() == view.local().priority()
          && isNearerToLastLeader(node)) {
        return new RaceVerdict.KeepBack(node + " is on the site of the last leader");
      }
    }
    return new RaceVerdict.Stand(reason());
  }

  /** Only briefly: members that remember different leaders would wait for each other. */
  private boolean isNearerToLastLeader(NodeId other) {
    var memory = view.memory();
    var site = memory.led().map(it -> it.name()).flatMap(it -> siteOf(new NodeId(it)));
    return site.isPresent()
        && siteOf(other).equals(site)
        && !siteOf(view.self()).equals(site)
        && view.now().compareTo(memory.free(Duration.ZERO).plus(SITE_GOES_FIRST)) < 0;
  }

  private Optional<String> siteOf(NodeId member) {
    return Optional.ofNullable(view.memory().company().get(member)).flatMap(it -> it.tags().site());
  }

  /** Positive: there is more of the log that counts than here. */
  private int ahead(PeerAnswer answer) {
    var its = answer.position();
    var mine = view.local().position();
    return acknowledged.isPresent()
        ? its.orElse(NOTHING).compareTo(mine.orElse(NOTHING))
        : its.map(this::common).orElse(Lsn.ZERO).compareTo(mine.map(this::common).orElse(Lsn.ZERO));
  }

  /** Although the other one has more of the log that counts. */
  private boolean endsLaterThan(PeerAnswer answer) {
    return end(view.local().position()).compareTo(end(answer.position())) > 0;
  }

  private static Lsn end(Optional<Position> position) {
    return position.map(Position::lsn).orElse(Lsn.ZERO);
  }

  private boolean isLeft() {
    return view.local().position().filter(it -> common(it).compareTo(it.lsn()) < 0).isPresent();
  }

  private String reason() {
    var last = view.memory().led().map(it -> it.name()).orElse("the last leader");
    if (!isFounded()) {
      return HistoryEntry.BOOTSTRAP;
    }
    return view.memory().released() ? last + " has given up" : "the lease of the leader has ended";
  }

  /** Without what lies behind the point where its timeline was left: that is another log. */
  private Lsn common(Position position) {
    var end = position.lsn();
    for (var row : keys.history().value().orElse(List.<HistoryRow>of())) {
      if (row.timeline() >= position.timeline() && row.fork().compareTo(end) < 0) {
        end = row.fork();
      }
    }
    return end;
  }
}
