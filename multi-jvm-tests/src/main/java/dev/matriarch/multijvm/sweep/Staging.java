package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Brings a whole cluster to the beginning of a case's procedure, and sets it off. */
final class Staging {
  private static final int SLOW_MEGABITS = 100;

  /** Less than the bulk load writes. */
  private static final int LAGGING_MEGABITS = 24;

  /** With these, a lagging member needs 30 s to catch up. */
  private static final int BACKLOG_MB = 60;

  private static final int BACKLOG_MEGABITS = 16;

  private final SweptCluster swept;
  private final TestCluster cluster;
  private final Case plan;
  private final CaseLog log;
  private final Operator operator;

  Staging(SweptCluster swept, Case plan, CaseLog log, Operator operator) {
    this.swept = swept;
    this.cluster = swept.members();
    this.plan = plan;
    this.log = log;
    this.operator = operator;
  }

  /** Assigns the roles and tags. A member that will rejoin or be cloned is down afterwards. */
  Cast cast() {
    if (plan.procedure() == Procedure.ADOPTION) {
      // The last by name, which would not bootstrap if all were empty.
      var adopted = cluster.nodes().getLast();
      operator.startServerToAdopt(adopted);
      return Cast.of(cluster, adopted, cluster.nodes().getFirst());
    }
    var leader = cluster.leader();
    // In mode "on", only the synchronous standby can be promoted.
    var next =
        cluster.withRole(leader, "sync_standby").stream()
            .findFirst()
            .orElseGet(() -> cluster.others(leader).getFirst());
    var cast = Cast.of(cluster, leader, next);
    tag(cast);
    return switch (plan.procedure()) {
      case FAILOVER, SWITCHOVER, FORCED_FAILOVER, ADOPTION, DELTA, CUTOVER -> cast;
      case EARLY_REJOIN -> Cast.of(cluster, next, leader);
      case REPLACEMENT -> {
        takeDown(next);
        operator.replace(next, leader);
        yield cast;
      }
      case REJOIN -> {
        diverge(leader);
        var successor = takeDown(leader);
        yield Cast.of(cluster, successor, leader);
      }
      case CLONE -> {
        takeDown(next);
        UncheckedFiles.delete(next.dataDir());
        OsProcess.require(List.of("sync", "--file-system", next.folder().toString()));
        yield cast;
      }
    };
  }

  /** The primary on which the clients begin. */
  JvmNode firstPrimary(Cast cast) {
    return plan.procedure() == Procedure.EARLY_REJOIN ? cast.subject() : cast.primary();
  }

  private void tag(Cast cast) {
    swept.setTags(cast.primary(), Map.of());
    swept.setTags(
        cast.subject(),
        plan.has(Condition.FAILOVER_PRIORITY) ? Map.of("failover_priority", "2") : Map.of());
    var tags =
        Stream.of(Condition.NOFAILOVER, Condition.CLONEFROM)
            .filter(plan::has)
            .collect(Collectors.toMap(Condition::option, _ -> "true"));
    cast.in(Role.STANDBY).forEach(it -> swept.setTags(it, tags));
  }

  private static void diverge(JvmNode leader) {
    var senders = leader.query("SELECT pid FROM pg_stat_replication");
    OsProcess.signal("STOP", senders.stream().mapToLong(Long::parseLong).toArray());
    leader.execute(
        "SET synchronous_commit = local; CREATE TABLE diverged AS SELECT 1; DROP TABLE diverged");
  }

  /** Returns the primary once the cluster has adapted, and so tolerates the next failure. */
  private JvmNode takeDown(JvmNode node) {
    cutPower(node);
    settle(node);
    var others = swept.livingWithData().stream().map(JvmNode::name).collect(Collectors.toSet());
    Await.until(
        "a synchronous set without " + node,
        Bounds.RECOVERY,
        () -> Set.copyOf(swept.synchronousSets()).equals(Set.of(others)));
    return awaitPromotion();
  }

  private JvmNode awaitPromotion() {
    var primary = cluster.awaitPrimary(swept.living(), TestCluster.TIMEOUT);
    Await.until(
        "the promotion of " + primary,
        TestCluster.TIMEOUT,
        () -> primary.tryQuery("SELECT 1 WHERE NOT pg_is_in_recovery()").isPresent());
    return primary;
  }

  private void cutPower(JvmNode node) {
    swept.power().cut(List.of(node));
    log.note("cut the power of " + node);
  }

  /** Completes a power cut. */
  void settle(JvmNode node) {
    swept.power().settle(node, plan.has(Condition.UNSYNCED_LOST), log::read);
    log.read();
  }

  void setUpLinks(Cast cast) {
    if (!swept.power().isOn(cast.subject())) {
      swept.boot(cast.subject());
    }
    if (plan.has(Condition.SLOW_LINK)) {
      cluster.nodes().forEach(it -> swept.throttle(it, SLOW_MEGABITS));
    }
    if (plan.step() == Step.WAL_TRANSFER) {
      swept.throttle(cast.subject(), LAGGING_MEGABITS);
    }
  }

  /** Brings about the conditions that concern the last rows before the procedure. */
  void prepare(Cast cast, Clients clients) {
    if (plan.procedure() == Procedure.FORCED_FAILOVER) {
      operator.pause(cast.primary());
    }
    if (plan.procedure() == Procedure.CUTOVER) {
      operator.restore(cast.primary());
    }
    if (plan.hasLaggingMember()) {
      leaveBehind(
          plan.has(Condition.LAGGING_STANDBY) ? cast.standby() : cast.subject(), cast, clients);
    }
    if (plan.has(Condition.RAN_AS_PRIMARY)) {
      operator.runAsPrimary(cast.subject());
      Await.until(
          "a whole cluster", Bounds.RECOVERY, () -> swept.missing().isEmpty(), cluster::state);
      clients.commit(1);
    }
    if (plan.has(Condition.COPIED_STANDBY)) {
      operator.startCopy(cast.subject());
      cluster.awaitQuorum(cast.primary(), 2);
      cutPower(cast.standby());
      settle(cast.standby());
      clients.commit(1);
    }
    if (plan.has(Condition.UNREACHABLE_STANDBY)) {
      var forecast = new Forecast(cluster, cast.primary());
      var favorite = forecast.awaitSuccessor();
      operator.closePort(favorite);
      forecast.awaitOtherThan(favorite);
    }
  }

  private void leaveBehind(JvmNode node, Cast cast, Clients clients) {
    swept.throttle(node, BACKLOG_MEGABITS);
    clients.commit(BACKLOG_MB);
    var end = firstPrimary(cast).query("SELECT pg_current_wal_flush_lsn()").getFirst();
    var lag =
        node.query("SELECT ('%s' - pg_last_wal_receive_lsn())::bigint >> 20".formatted(end))
            .getFirst();
    log.note("%s lags by %s MB".formatted(node, lag));
    if (Integer.parseInt(lag) < BACKLOG_MB / 4) {
      throw new IllegalStateException(
          "could not leave %s behind: it lags by only %s MB".formatted(node, lag));
    }
  }

  /** Does not wait for the procedure. */
  void begin(Cast cast) {
    log.note("the %s begins: %s".formatted(plan.procedure().option(), cast));
    switch (plan.procedure()) {
      case FAILOVER, FORCED_FAILOVER -> {
        if (plan.has(Condition.STANDBYS_LACK_BACKLOG)) {
          diverge(cast.primary());
        }
        if (plan.has(Condition.POSTMASTER_KILLED)) {
          cast.primary().killPostmaster();
        } else {
          cutPower(cast.primary());
        }
      }
      case SWITCHOVER -> Thread.ofPlatform().daemon().start(() -> switchOver(cast));
      case REJOIN, CLONE, REPLACEMENT -> cast.subject().start();
      case EARLY_REJOIN -> rejoinEarly(cast);
      case ADOPTION -> cluster.startAll();
      case DELTA -> operator.reinitializeInPlace(cast.subject(), cast.standby());
      case CUTOVER -> operator.replaceData(cast.primary());
    }
  }

  private void rejoinEarly(Cast cast) {
    var joiner = cast.subject();
    diverge(joiner);
    cutPower(joiner);
    settle(joiner);
    var successor = awaitPromotion();
    var sets = swept.synchronousSets();
    if (!successor.equals(cast.primary())
        || !sets.stream().allMatch(it -> it.contains(joiner.name()))) {
      throw new IllegalStateException(
          "could not begin the rejoin of %s: the leader is %s, and the synchronous set %s"
              .formatted(joiner, successor, Set.copyOf(sets)));
    }
    log.note("the power of %s returns".formatted(joiner));
    swept.boot(joiner);
    joiner.start();
  }

  /** Does what the manual tells an operator to do about the dead host. */
  void afterStrike(Cast cast) {
    var diedInPause =
        plan.procedure() == Procedure.FORCED_FAILOVER
            || (plan.step() == Step.REPLACING && plan.victim() == Role.PRIMARY);
    if (diedInPause && !swept.power().isOn(cast.primary())) {
      swept.unthrottle();
      operator.forceFailover(cast.subject());
    }
  }

  private void switchOver(Cast cast) {
    var request =
        "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(cast.primary(), cast.subject());
    var answer = cast.primary().rest().post("/switchover", request, TestCluster.TIMEOUT);
    log.note("response to the switchover: %d %s".formatted(answer.status(), answer.body()));
  }
}
