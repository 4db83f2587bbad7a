package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.Subscriber;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A client that writes numbered rows through PgBouncer, and a logical subscriber of them. */
final class Applications implements AutoCloseable {
  /** The test's own superuser, whose password does not change. */
  static final String ADMINISTRATOR = "dba";

  static final String ROLE = "app";

  static final String TABLE = "trial";

  private static final RowWriter.Plan PLAN =
      new RowWriter.Plan(
          "life", Duration.ofSeconds(5), Duration.ofMillis(50), Duration.ofMillis(200));

  private final TestCluster cluster;
  private final PgBouncers poolers;
  private final WriteLog log;
  private final Subscriber subscriber;
  private final Set<Long> discarded = new HashSet<>();
  private final RowWriter writer;

  Applications(TestCluster cluster, Hosts hosts) {
    this.cluster = cluster;
    poolers = hosts.poolers();
    var leader = cluster.leader();
    log = WriteLog.create(leader.target(), TABLE, _ -> {});
    leader.execute(
        """
        CREATE ROLE %1$s LOGIN SUPERUSER PASSWORD '%3$s';
        CREATE ROLE %2$s LOGIN PASSWORD '%3$s';
        GRANT ALL ON trial TO %2$s;
        CREATE PUBLICATION everything FOR TABLE trial
        """
            .formatted(ADMINISTRATOR, ROLE, NodeFile.PASSWORD));
    cluster.nodes().forEach(it -> it.logInAs(ADMINISTRATOR));
    subscriber = new Subscriber(cluster, PostgresPrograms.of(Hosts.NEW_MAJOR));
    subscribe();
    writer =
        RowWriter.inTurn(
            cluster.nodes().stream().map(it -> poolers.target(it, ROLE)).toList(), PLAN, log);
  }

  private void subscribe() {
    var hosts =
        cluster.nodes().stream().map(it -> it.place().host()).collect(Collectors.joining(","));
    // Without keepalives the subscriber waits a minute for a host that has lost power.
    subscriber.subscribe(
        ("host=%s dbname=postgres user=%s password=%s sslmode=require"
                + " target_session_attrs=read-write connect_timeout=2 keepalives_idle=1"
                + " keepalives_interval=1 tcp_user_timeout=4000")
            .formatted(hosts, ADMINISTRATOR, NodeFile.PASSWORD),
        "failover = true");
  }

  /** Waits for the acknowledgment of a row that is sent from now on. */
  void awaitCommit() {
    var now = System.nanoTime();
    Await.until(
        "a commit through PgBouncer",
        TestCluster.TIMEOUT,
        () -> log.firstSince(now, it -> it.begun() > now).isPresent());
  }

  /**
   * Accepts the loss of the rows that were acknowledged after a moment of {@link System#nanoTime}
   * and are missing now, and synchronizes the subscriber again. Only for procedures whose
   * description announces that loss.
   */
  void discardSince(long moment) {
    awaitCommit();
    var leader = cluster.awaitPrimary();
    var rows = log.lostOn(leader.target());
    rows.rows().stream()
        .filter(it -> it.acknowledged() > moment && !rows.stored().contains(it.id()))
        .forEach(it -> discarded.add(it.id()));
    subscriber.reset();
    var slot = " FROM pg_replication_slots WHERE slot_name = '%s'".formatted(Subscriber.SLOT);
    Await.until(
        "the subscriber to disconnect",
        TestCluster.TIMEOUT,
        () -> leader.query("SELECT 1" + slot + " AND active").isEmpty());
    leader.execute("SELECT pg_drop_replication_slot(slot_name)" + slot);
    subscribe();
  }

  /**
   * Requires all acknowledged rows through each PgBouncer, on each member and on the subscriber.
   */
  void checkRows() {
    awaitCommit();
    var expected = expectedKeys();
    for (var node : cluster.dataNodes()) {
      awaitRows("through the PgBouncer of " + node, poolers.target(node, ROLE), expected);
      awaitRows("on " + node, node.target(), expected);
    }
    awaitRows("on the subscriber", subscriber.target(), expected);
    awaitRows(
        "of the subscriber on the primary",
        cluster.leader().target(),
        log.storedOn(subscriber.target()));
  }

  /** The rows that were acknowledged so far, except those that a procedure has discarded. */
  List<Long> expectedKeys() {
    return log.acknowledgements().all().stream()
        .map(AcknowledgedRow::id)
        .filter(it -> !discarded.contains(it))
        .toList();
  }

  private void awaitRows(String where, Target server, Collection<Long> expected) {
    var missing = new TreeSet<>(expected);
    Await.until(
        "all rows " + where,
        TestCluster.TIMEOUT,
        () -> {
          missing.removeAll(log.storedOn(server));
          return missing.isEmpty();
        },
        () ->
            "%d are missing, from %d to %d"
                .formatted(missing.size(), missing.first(), missing.last()));
  }

  String summary() {
    return "%d rows were acknowledged; procedures discarded %d, as announced"
        .formatted(log.acknowledgements().all().size(), discarded.size());
  }

  @Override
  public void close() {
    writer.close();
  }
}
