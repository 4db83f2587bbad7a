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

  private final SweptCluster swept;
  private final TestCluster cluster;
  private final Case plan;
  private final CaseLog log;

  Staging(SweptCluster swept, Case plan, CaseLog log) {
    this.swept = swept;
    this.cluster = swept.members();
    this.plan = plan;
    this.log = log;
  }

  /** Assigns the roles and tags. A member that will rejoin or be cloned is down afterwards. */
  Cast cast() {
    var leader = cluster.leader();
    // In mode "on", only the synchronous standby can be promoted.
    var next =
        cluster.withRole(leader, "sync_standby").stream()
            .findFirst()
            .orElseGet(() -> cluster.others(leader).getFirst());
    var cast = new Cast(leader, next, third(leader, next));
    tag(cast);
    return switch (plan.procedure()) {
      case FAILOVER, SWITCHOVER -> cast;
      case REJOIN -> {
        diverge(leader);
        var successor = takeDown(leader);
        yield new Cast(successor, leader, third(successor, leader));
      }
      case CLONE -> {
        takeDown(next);
        UncheckedFiles.delete(next.dataDir());
        OsProcess.require(List.of("sync", "--file-system", next.folder().toString()));
        yield cast;
      }
    };
  }

  private JvmNode third(JvmNode one, JvmNode other) {
    return cluster.others(one).stream().filter(it -> !it.equals(other)).findFirst().orElseThrow();
  }

  private void tag(Cast cast) {
    swept.setTags(cast.primary(), Map.of());
    swept.setTags(
        cast.subject(),
        plan.has(Condition.FAILOVER_PRIORITY) ? Map.of("failover_priority", "2") : Map.of());
    swept.setTags(
        cast.standby(),
        Stream.of(Condition.NOFAILOVER, Condition.CLONEFROM)
            .filter(plan::has)
            .collect(Collectors.toMap(Condition::option, _ -> "true")));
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
    var others = cluster.others(node).stream().map(JvmNode::name).collect(Collectors.toSet());
    Await.until(
        "a synchronous set without " + node,
        Bounds.RECOVERY,
        () -> Set.copyOf(swept.synchronousSets()).equals(Set.of(others)));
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
    if (!plan.procedure().changesPrimary()) {
      swept.boot(cast.subject());
    }
    if (plan.has(Condition.SLOW_LINK)) {
      cluster.nodes().forEach(it -> swept.throttle(it, SLOW_MEGABITS));
    }
    if (plan.step() == Step.WAL_TRANSFER) {
      swept.throttle(cast.subject(), LAGGING_MEGABITS);
    }
  }

  /** Does not wait for the procedure. */
  void begin(Cast cast) {
    log.note("the %s begins: %s".formatted(plan.procedure().option(), cast));
    switch (plan.procedure()) {
      case FAILOVER -> {
        if (plan.has(Condition.POSTMASTER_KILLED)) {
          cast.primary().killPostmaster();
        } else {
          cutPower(cast.primary());
        }
      }
      case SWITCHOVER -> Thread.ofPlatform().daemon().start(() -> switchOver(cast));
      case REJOIN, CLONE -> cast.subject().start();
    }
  }

  private void switchOver(Cast cast) {
    var request =
        "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(cast.primary(), cast.subject());
    var answer = cast.primary().rest().post("/switchover", request, TestCluster.TIMEOUT);
    log.note("response to the switchover: %d %s".formatted(answer.status(), answer.body()));
  }
}
