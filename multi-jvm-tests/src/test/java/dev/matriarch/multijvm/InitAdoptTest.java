package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.ForeignData;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.store.EtcdServers;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code init --adopt} and {@code install} on a server that listens only on localhost. */
@Tag("operations")
class InitAdoptTest {
  private static final String SETTINGS =
      "SELECT concat_ws(' ', current_setting('TimeZone'), current_setting('work_mem'), n) FROM"
          + " kept";

  private final TestCluster cluster = TestCluster.asShipped("init-adopt", Network.Family.IPV4);
  private final JvmNode first = cluster.node(3);

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void aServerIsAdoptedWithEtcdAlthoughTheEmptyMembersStartFirst() {
    var etcd = EtcdServers.start(List.of(4), cluster.network()::join, cluster.folder());
    startServer();
    local(first, "CREATE TABLE kept AS SELECT 1 AS n");
    var started = local(first, "SELECT pg_postmaster_start_time()");
    install("--etcd=" + etcd.hosts());
    cluster.expectEtcd();

    var empty = cluster.others(first);
    empty.forEach(JvmNode::start);
    cluster.await(
        "the empty members to wait",
        TestCluster.TIMEOUT,
        () ->
            empty.stream()
                .allMatch(it -> it.rest().self().toString().contains("has the adopted data")));
    assertThat(empty.getFirst().operate("list"))
        .contains("until it has adopted the server")
        .doesNotContainIgnoringCase("alarm");
    first.start();
    awaitAdoption();
    assertThat(local(first, "SELECT pg_postmaster_start_time()")).isEqualTo(started);
    first.operate("restart", "--force", "trial", first.name());
    assertThat(cluster.awaitHealthy()).isEqualTo(first);
    cluster.awaitQuorum(first, 2);

    assertThat(cluster.nodes())
        .extracting(it -> local(it, SETTINGS))
        .containsOnly("Asia/Tokyo 7MB 1");
    var again =
        List.of(
            "init",
            "trial",
            "10.0.0.1",
            "--no-secure",
            "--etcd=" + etcd.hosts(),
            "--dir=" + first.folder() + "/again");
    assertThatThrownBy(first.launch(again)::require)
        .hasMessageContaining("etcd already has a cluster trial");
  }

  @Test
  void aServerSurvivesBackingOutAndKeepsItsSettingsThroughASwitchover() {
    startServer();
    var started = local(first, "SELECT pg_postmaster_start_time()");
    install();
    assertThat(installInto(first, "etc")).as("repeated").contains("matriarch restart trial");

    first.start();
    cluster.await(
        "the agent to find the server",
        TestCluster.TIMEOUT,
        () -> first.log().stream().anyMatch(it -> it.contains("waiting to be elected")));
    assertThat(first.stop(TestCluster.TIMEOUT)).isZero();

    cluster.startAll();
    awaitAdoption();
    local(first, "CREATE TABLE kept AS SELECT 1 AS n");
    assertThat(local(first, "SELECT pg_postmaster_start_time()")).isEqualTo(started);

    first.operate("restart", "--force", "trial", first.name());
    assertThat(cluster.awaitHealthy()).isEqualTo(first);
    cluster.awaitQuorum(first, 2);
    first.operate("switchover", "--force");

    assertThat(cluster.awaitHealthy()).isNotEqualTo(first);
    assertThat(cluster.nodes())
        .extracting(it -> local(it, SETTINGS))
        .containsOnly("Asia/Tokyo 7MB 1");

    // The host's system is reinstalled, and its data survives.
    first.crash();
    assertThatThrownBy(() -> installInto(first, "reinstalled"))
        .hasMessageContainingAll("already running", "member replace " + first.name());
    cluster.others(first).forEach(JvmNode::crash);
    assertThatThrownBy(() -> installInto(first, "reinstalled"))
        .hasMessageContainingAll(
            "has adopted this server before", "member replace " + first.name());
  }

  @Test
  void thePgHbaLinesOfTheAgentsAndPgBouncerFollowTheHosts() {
    startServer();
    local(first, "CREATE USER app PASSWORD 'secret'");
    install("--pgbouncer");
    cluster.startAll();
    awaitAdoption();
    first.operate("restart", "--force", "trial", first.name());
    cluster.awaitHealthy();
    cluster.awaitQuorum(first, 2);
    var dir = "--dir=" + Initialized.directory(cluster);
    var lost = cluster.node(1);
    var oldHost = lost.place().host() + "/32";
    var original = first.operate("show-config");

    // The first address is a mistake.
    lost.crash();
    cluster.move(lost);
    first.operate("member", "replace", lost.name(), lost.place().host(), dir, "--force");
    cluster.move(lost);
    var newHost = lost.place().host() + "/32";
    assertThat(first.operate("member", "replace", lost.name(), lost.place().host(), dir, "--force"))
        .contains("+ host all all %s scram-sha-256".formatted(newHost));
    var replaced = original.replace(oldHost, newHost);
    assertThat(first.operate("show-config")).isEqualTo(replaced);
    Initialized.join(cluster, lost, first);
    lost.start();
    cluster.awaitHealthy();
    assertThat(
            asPostgres(
                lost,
                "PGPASSWORD=secret psql -h %s -U app postgres -XAtc 'SELECT inet_client_addr()'"
                    .formatted(first.place().host())))
        .isEqualTo(lost.place().host());
    assertThat(cluster.nodes())
        .extracting(it -> local(it, "SELECT address || '/32' FROM pg_hba_file_rules"))
        .allSatisfy(it -> assertThat(it).contains(newHost).doesNotContain(oldHost));

    var added = cluster.addHost().place().host();
    assertThat(first.operate("member", "add", "node4=" + added, dir))
        .contains("+ host all all %s/32 scram-sha-256".formatted(added));
    assertThat(first.operate("member", "remove", "node4", dir, "--force"))
        .contains("- host all all %s/32 scram-sha-256".formatted(added));
    assertThat(first.operate("show-config")).isEqualTo(replaced);

    // Like an interrupted "member remove", POST /remove changes only the member list.
    var interrupted = cluster.node(2);
    interrupted.crash();
    cluster.awaitHealthy(List.of(first, lost));
    cluster.awaitQuorum(first, 1);
    revokeVote(interrupted);
    assertThat(first.operate("member", "remove", interrupted.name(), dir, "--force"))
        .contains("no longer a member", "Revoked the certificates of " + interrupted.name());
    assertThat(first.operate("show-config")).doesNotContain(interrupted.place().host() + "/32");
    assertThat(first.operate("member", "remove", "node4", dir, "--force")).doesNotContain("pg_hba");
  }

  /** The leader refuses until it misses the member's agent. */
  private void revokeVote(JvmNode member) {
    var password =
        UncheckedFiles.read(first.file())
            .replaceFirst("(?s).*username: admin\\s+password: '?(\\w+).*", "$1");
    var post =
        first.onHost(
            List.of(
                "curl",
                "-sw",
                " %{http_code}",
                "--noproxy",
                "*",
                "--user",
                "admin:" + password,
                "--json",
                "{\"member\": \"%s\"}".formatted(member.name()),
                "http://%s/remove".formatted(first.place().rest())));
    cluster.await(
        "the vote to be revoked", TestCluster.TIMEOUT, () -> post.run().strip().endsWith(" 200"));
  }

  private void awaitAdoption() {
    cluster.await(
        "the adoption",
        TestCluster.TIMEOUT,
        () ->
            local(first, "SELECT count(*) FROM pg_roles WHERE rolname = 'replicator'").equals("1"));
  }

  private void startServer() {
    ForeignData.make(first);
    asPostgres(
        first,
        """
        set -e; mkdir -p conf/conf.d; mv data/pg_*.conf data/postgresql.conf conf
        echo "data_directory = '$PWD/data'
          unix_socket_directories = '$PWD'
          include_dir 'conf.d'" >>conf/postgresql.conf
        echo "timezone = 'Asia/Tokyo'" >conf/conf.d/zone.conf
        echo "work_mem = '7MB'" >>data/postgresql.auto.conf
        printf 'agents %s postgres\\n' root postgres >conf/pg_ident.conf
        echo 'local all all peer map=agents
          host all postgres all scram-sha-256' >conf/pg_hba.conf
        pg_ctl start -D conf -l by-hand.log
        """);
  }

  private String installInto(JvmNode node, String etc) {
    var source = Initialized.directory(cluster).resolve(node.name());
    return node.launch(
            List.of("install", "--force", "--to=" + node.folder().resolve(etc), "" + source))
        .require();
  }

  private void install(String... options) {
    var directory = Initialized.directory(cluster);
    var init =
        new ArrayList<>(
            List.of(
                "init",
                "trial",
                "--adopt",
                "--no-secure",
                "--dir=" + directory,
                "--dsn=host=" + first.folder()));
    init.addAll(List.of(options));
    cluster.nodes().forEach(it -> init.add(it.place().host()));
    first.launch(init).require();
    assertThat(directory.resolve("client/haproxy.cfg"))
        .content()
        .contains(first.place().postgres());
    for (var node : cluster.nodes()) {
      var etc = node.folder().resolve("etc");
      installInto(node, "etc");
      node.edit(_ ->
          UncheckedFiles.read(etc.resolve("matriarch.yml"))
              .replace(first.folder().toString(), node.folder().toString())
              .replace("/var/lib/matriarch", node.stateDir().toString())
              .replace("/var/lib/postgresql/matriarch", node.dataDir().toString())
              .replace(
                  "\npostgresql:\n",
                  "\npostgresql:\n  pgpass: %s/pgpass\n".formatted(node.folder())));
    }
  }

  private static String local(JvmNode node, String sql) {
    return asPostgres(node, "psql -h $PWD -XAtc \"%s\"".formatted(sql));
  }

  private static String asPostgres(JvmNode node, String script) {
    var inFolder =
        "cd %s; PATH=%s:$PATH\n".formatted(node.folder(), PostgresPrograms.usual().folder());
    return node.onHost(
            List.of(
                "setpriv",
                "--reuid=postgres",
                "--regid=postgres",
                "--init-groups",
                "sh",
                "-c",
                inFolder + script))
        .require()
        .strip();
  }
}
