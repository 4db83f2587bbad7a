package dev.matriarch.multijvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.health.Client.Service;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** The members' roles before one fault, and the means to cause it. Closing it repairs the fault. */
final class Scene implements AutoCloseable {
  interface Repair {
    void run() throws SQLException;
  }

  final WatchedCluster watched;
  final JvmNode primary;
  final JvmNode standby;

  /** The other standby, on whose host the operator works. */
  final JvmNode bystander;

  final WriteLog log;
  private final Map<JvmNode, Client> otherDirect = new HashMap<>();
  private final Map<JvmNode, Client> otherPooled = new HashMap<>();
  private final Deque<Repair> repairs = new ArrayDeque<>();

  Scene(WatchedCluster watched, WriteLog log) {
    this.watched = watched;
    this.log = log;
    var nodes = watched.cluster().nodes();
    primary = watched.cluster().awaitPrimary();
    standby = nodes.get((nodes.indexOf(primary) + 1) % nodes.size());
    bystander = nodes.get((nodes.indexOf(primary) + 2) % nodes.size());
  }

  Client direct(JvmNode node) {
    return otherDirect.getOrDefault(node, new Client(watched.direct(node), log));
  }

  Client pooled(JvmNode node) {
    return otherPooled.getOrDefault(node, new Client(watched.pooled(node), log));
  }

  /** A failed check ends all sessions, so it has to pass while this other client is served. */
  void judgeServerBy(JvmNode node, Client other) {
    otherDirect.put(node, other);
    repairBy(otherDirect::clear);
  }

  /** As {@link #judgeServerBy}, for the member's PgBouncer. */
  void judgePoolerBy(JvmNode node, Client other) {
    otherPooled.put(node, other);
    repairBy(otherPooled::clear);
  }

  void repairBy(Repair repair) {
    repairs.push(repair);
  }

  void execute(JvmNode node, String... statements) throws SQLException {
    try (var link = watched.asSuperuser(node).connect();
        var statement = link.connection().createStatement()) {
      link.setTimeout(TestCluster.TIMEOUT);
      for (var sql : statements) {
        statement.execute(sql);
      }
    }
  }

  void endSessions(String condition) throws SQLException {
    execute(primary, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE " + condition);
  }

  /** The repair needs no login, which the setting may prevent. */
  void alterSystem(JvmNode node, String name, String value) throws SQLException {
    repairBy(() ->
        edit(
            node,
            "postgresql.auto.conf",
            it -> it.replaceAll("(?m)^%s =.*\n".formatted(name), "")));
    execute(node, "ALTER SYSTEM SET %s = '%s'".formatted(name, value), "SELECT pg_reload_conf()");
  }

  /** Changes a file in the data directory, and reloads PostgreSQL. */
  void edit(JvmNode node, String name, UnaryOperator<String> change) {
    var file = node.dataDir().resolve(name);
    UncheckedFiles.write(file, change.apply(UncheckedFiles.read(file)));
    node.guarded().ifPresent(it -> OsProcess.signal("HUP", it.postmaster()));
  }

  /** Drops the packets from other hosts that match an nftables expression. */
  void drop(JvmNode node, String packets) {
    node.onHost(
            List.of(
                "nft",
                "table inet fault { chain arriving { type filter hook prerouting priority 0; iifname eth0 %s drop; }; }"
                    .formatted(packets)))
        .require();
    repairBy(() -> node.onHost(List.of("nft", "delete table inet fault")).require());
  }

  /** Suspends the member's processes whose command line matches a regular expression. */
  void suspend(JvmNode node, String title) {
    assertThat(processes(node, title)).as(title).isNotEmpty();
    OsProcess.signal("STOP", processes(node, title));
    repairBy(() -> OsProcess.signal("CONT", processes(node, title)));
  }

  private long[] processes(JvmNode node, String title) {
    return LongStream.of(watched.cluster().processes(node))
        .filter(it -> OsProcess.title(it).matches(title))
        .toArray();
  }

  /** As logind's RemoveIPC does, but only the files that this server has mapped. */
  void removeSharedMemory(JvmNode node) {
    var files =
        node.query("SELECT pg_read_file('/proc/self/maps')").stream()
            .flatMap(it -> Pattern.compile("/dev/shm/PostgreSQL\\.[0-9]+").matcher(it).results())
            .map(it -> Path.of(it.group()))
            .toList();
    assertThat(files).isNotEmpty();
    files.forEach(UncheckedFiles::delete);
  }

  void console(JvmNode node, String command, String undo) {
    repairBy(() -> watched.poolers().console(node, undo));
    assertThat(watched.poolers().console(node, command)).doesNotContainIgnoringCase("error");
  }

  /** Shows that a fault has reached clients, so that a green cluster afterwards means a cure. */
  void awaitClient(Target target, Service service) {
    Await.until(
        "a client that gets " + service,
        Comparison.LIMIT,
        () -> new Client(target, log).attempt().service() == service);
  }

  @Override
  public void close() throws SQLException {
    while (!repairs.isEmpty()) {
      repairs.pop().run();
    }
    watched.startServices();
  }
}
