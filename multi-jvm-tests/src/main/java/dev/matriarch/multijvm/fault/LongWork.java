package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.Processors;
import dev.matriarch.testkit.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Starts a long clone, rewind or WAL replay, so that its source host can lose power in the middle.
 */
final class LongWork {
  /** Queries that show on the source that a base backup or {@code pg_rewind} is in progress. */
  private static final String IS_COPIED =
      "SELECT pid FROM pg_stat_progress_basebackup WHERE phase = 'streaming database files'";

  private static final String IS_READ =
      "SELECT pid FROM pg_stat_activity"
          + " WHERE query LIKE '%pg_read_binary_file%' AND pid <> pg_backend_pid()";

  /** Shorter than the replay of the WAL that {@link #buildReplayBacklog} writes. */
  private static final Duration PROMOTION_MAX = Duration.ofSeconds(2);

  /**
   * The limit for detecting the dead source (15 s), cloning 100 MB from another member and catching
   * up. Default TCP keepalives would take two hours.
   */
  private static final Duration RECOVERY_MAX = Duration.ofSeconds(60);

  private static final int ROWS = 40_000;
  private static final int ROUNDS = 70;

  /**
   * An operation in progress.
   *
   * @param source the host on which it depends
   * @param next runs as soon as the source has lost power
   * @param goesOn waits until the operation has completed without the source
   * @param end cleans up once the source is back
   */
  record Begun(Host source, Runnable next, Runnable goesOn, Runnable end) {}

  private final List<Host> hosts;

  LongWork(List<Host> hosts) {
    this.hosts = hosts;
  }

  /**
   * Starts the operation, and returns once it is in progress.
   *
   * @param host the member that performs it; for {@link Fault.Work#REPLAY}, the leader
   */
  Begun begin(Fault.Work work, Host host, Host leader) {
    return switch (work) {
      case COPY -> {
        Wipes.wipe(new Fault.Wipe(true, false), host);
        yield rebuild(host, leader, IS_COPIED);
      }
      case REWIND -> {
        writeUnreplicated(host);
        host.kill();
        yield rebuild(host, successor(host), IS_READ);
      }
      case REPLAY -> buildReplayBacklog(host);
    };
  }

  /** Starts the member on a throttled link, so that its clone or rewind takes a while. */
  private Begun rebuild(Host host, Host source, String underWay) {
    host.network().throttle(host.number());
    Signals.start(host.node());
    await(
        "%s to get the data of %s".formatted(host.node(), source.node()),
        () -> source.node().tryQuery(underWay).isPresent());
    return new Begun(
        source,
        () -> host.network().unthrottle(host.number()),
        () -> awaitAnother(host, source),
        () -> {});
  }

  /** Waits until the member streams from another source, if there is one. */
  private void awaitAnother(Host host, Host source) {
    var left = others(source).stream().filter(it -> it.number() != host.number()).toList();
    if (left.isEmpty()) {
      return;
    }
    var streams =
        "SELECT pid FROM pg_stat_replication WHERE state = 'streaming' AND client_addr = '%s'"
            .formatted(host.node().place().host());
    Await.until(
        "%s to stream from another member than %s, which has lost its power"
            .formatted(host.node(), source.node()),
        recoveryTimeout(),
        () -> left.stream().anyMatch(it -> it.node().tryQuery(streams).isPresent()));
  }

  /** Commits a change that is not replicated, so that the node will diverge. */
  private static void writeUnreplicated(Host host) {
    OsProcess.signal("STOP", host.servers("walsender"));
    host.node()
        .execute(
            "SET synchronous_commit = local; CREATE TABLE IF NOT EXISTS left_behind AS SELECT 1 AS"
                + " n");
  }

  private Host successor(Host lost) {
    await("a leader after " + lost.node(), () -> others(lost).stream().anyMatch(LongWork::leads));
    return others(lost).stream().filter(LongWork::leads).findFirst().orElseThrow();
  }

  private static boolean leads(Host host) {
    return host.node().rest().isPrimary();
  }

  private List<Host> others(Host host) {
    return hosts.stream()
        .filter(it -> it.number() != host.number() && !it.node().isWitness())
        .toList();
  }

  /**
   * Builds a replay backlog: the standbys receive much WAL, but replay none until the leader is
   * gone. The short promotion timeout must not fire, because replay is making progress.
   */
  private Begun buildReplayBacklog(Host leader) {
    var standbys = others(leader);
    standbys.forEach(it -> restartAgent(it.node(), PROMOTION_MAX));
    standbys.forEach(it -> OsProcess.signal("STOP", it.servers("startup")));
    leader.node().execute("DROP TABLE IF EXISTS much");
    leader
        .node()
        .execute(
            "CREATE TABLE much AS SELECT n, 0 AS x FROM generate_series(1, %d) n".formatted(ROWS));
    for (var round = 0; round < ROUNDS; round++) {
      leader.node().execute("UPDATE much SET x = x + 1");
    }
    var end = leader.node().query("SELECT pg_current_wal_flush_lsn()").getFirst();
    var lagging = "SELECT count(*) FROM pg_stat_replication WHERE flush_lsn < '%s'".formatted(end);
    await(
        "standbys that have it all",
        () -> leader.node().tryQuery(lagging).equals(Optional.of("0")));
    return new Begun(
        leader,
        () -> standbys.forEach(it -> OsProcess.signal("CONT", it.servers("startup"))),
        () -> awaitOneLeader(standbys.stream().map(Host::node).toList()),
        () -> standbys.forEach(it -> restartAgent(it.node(), JvmNode.PG_CTL_TIMEOUT)));
  }

  /**
   * Asserts that the elected standby stays the leader during its replay. Any other would have the
   * same backlog.
   */
  private static void awaitOneLeader(List<JvmNode> standbys) {
    var names = standbys.stream().map(JvmNode::name).toList();
    var leaders = new TreeSet<String>();
    Await.until(
        "one of %s to be a primary".formatted(names),
        recoveryTimeout(),
        () -> {
          standbys.stream()
              .flatMap(it -> TestCluster.view(it).stream())
              .flatMap(it -> it.members().stream())
              .filter(it -> it.role().equals("leader"))
              .map(ClusterView.Member::name)
              .filter(names::contains)
              .forEach(leaders::add);
          return standbys.stream().anyMatch(LongWork::isPrimary);
        });
    if (leaders.size() > 1) {
      throw new AssertionError("the lead went round while WAL was replayed: " + leaders);
    }
  }

  private static boolean isPrimary(JvmNode node) {
    return node.tryQuery("SELECT pg_is_in_recovery()").equals(Optional.of("f"));
  }

  private static Duration recoveryTimeout() {
    return Duration.ofMillis((long) (RECOVERY_MAX.toMillis() * Processors.slowness()));
  }

  /**
   * Restarts one agent while PostgreSQL keeps running, and waits for it. With several down at once,
   * the leader would lose its majority and stop the primary.
   */
  private static void restartAgent(JvmNode node, Duration pgCtlTimeout) {
    synchronized (node) {
      node.setPgCtlTimeout(pgCtlTimeout);
      node.killAgent();
      node.start();
    }
    await("the agent of " + node, () -> node.rest().self().isPresent());
  }

  private static void await(String what, BooleanSupplier condition) {
    Await.until(what, TestCluster.TIMEOUT, condition);
  }
}
