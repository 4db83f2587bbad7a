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
 * Has members begin what takes them long, so that the host on which it depends can lose power in
 * the middle of it.
 */
final class LongWork {
  /** As a server that copies its data says it, and one whose data a {@code pg_rewind} reads. */
  private static final String IS_COPIED =
      "SELECT pid FROM pg_stat_progress_basebackup WHERE phase = 'streaming database files'";

  private static final String IS_READ =
      "SELECT pid FROM pg_stat_activity"
          + " WHERE query LIKE '%pg_read_binary_file%' AND pid <> pg_backend_pid()";

  /** Less than it takes to replay what is written by {@link #leaveMuch}. */
  private static final Duration PROMOTION_MAX = Duration.ofSeconds(2);

  /**
   * To notice that nothing comes any more, 15 s, to copy a hundred megabytes from another one, and
   * to catch up. Kernels would wait for two hours.
   */
  private static final Duration GOES_ON = Duration.ofSeconds(60);

  private static final int ROWS = 40_000;
  private static final int ROUNDS = 70;

  /**
   * It is under way.
   *
   * @param source the host on which it depends
   * @param next to be done as soon as that has lost power
   * @param goesOn waits until the work is done without that
   * @param end what is to be undone when that is back
   */
  record Begun(Host source, Runnable next, Runnable goesOn, Runnable end) {}

  private final List<Host> hosts;

  LongWork(List<Host> hosts) {
    this.hosts = hosts;
  }

  /**
   * Returns once it is under way.
   *
   * @param host the member that does it; of {@link Fault.Work#REPLAY} the leader
   */
  Begun begin(Fault.Work work, Host host, Host leader) {
    return switch (work) {
      case COPY -> {
        Wipes.wipe(new Fault.Wipe(true, false), host);
        yield rebuild(host, leader, IS_COPIED);
      }
      case REWIND -> {
        writeAlone(host);
        host.kill();
        yield rebuild(host, successor(host), IS_READ);
      }
      case REPLAY -> leaveMuch(host);
    };
  }

  /** Over a line on which it takes a while. */
  private Begun rebuild(Host host, Host source, String underWay) {
    host.network().narrow(host.number());
    Signals.start(host.node());
    await(
        "%s to get the data of %s".formatted(host.node(), source.node()),
        () -> source.node().tryQuery(underWay).isPresent());
    return new Begun(
        source,
        () -> host.network().widen(host.number()),
        () -> awaitAnother(host, source),
        () -> {});
  }

  /** Where there is nobody else to get the data from, the member has to wait for the source. */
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
        goesOnWithin(),
        () -> left.stream().anyMatch(it -> it.node().tryQuery(streams).isPresent()));
  }

  /** What nobody else has, and no client was told of. */
  private static void writeAlone(Host host) {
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
   * The standbys have all that the leader has written, and replay none of it until it is gone. How
   * long a promotion may take is meant for programs that hang: these do not.
   */
  private Begun leaveMuch(Host leader) {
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
   * Who is elected keeps the lead while it replays: whoever got it next would have as much to do.
   */
  private static void awaitOneLeader(List<JvmNode> standbys) {
    var names = standbys.stream().map(JvmNode::name).toList();
    var leaders = new TreeSet<String>();
    Await.until(
        "one of %s to be a primary".formatted(names),
        goesOnWithin(),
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

  private static Duration goesOnWithin() {
    return Duration.ofMillis((long) (GOES_ON.toMillis() * Processors.slowness()));
  }

  /** PostgreSQL runs on. One after the other: without a majority the leader would stop its own. */
  private static void restartAgent(JvmNode node, Duration pgCtlTimeout) {
    synchronized (node) {
      node.setPgCtlTimeout(pgCtlTimeout);
      node.killAgent();
      node.start();
    }
    await("the agent of " + node, () -> node.rest().self().isPresent());
  }

  private static void await(String what, BooleanSupplier condition) {
    Await.until(what, TestCluster.PATIENCE, condition);
  }
}
