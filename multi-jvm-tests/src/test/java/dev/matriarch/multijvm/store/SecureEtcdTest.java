package dev.matriarch.multijvm.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's example of {@code init --etcd}: TLS, and a user with one key prefix. */
@Tag("etcd")
class SecureEtcdTest {
  private static final int ETCD_HOST = 20;

  @Test
  void theClusterRotatesItsPasswordsAndFailsOver() throws Exception {
    try (var cluster = TestCluster.asShipped("secure-etcd", Network.Family.IPV4)) {
      var etcd = new Server(cluster.network().join(ETCD_HOST), cluster.folder());
      etcd.start();
      etcd.admitOnly("agent", "s3cret: #1", "/service/trial");
      var password = Files.writeString(cluster.folder().resolve("password"), "s3cret: #1\r\n");

      var output =
          Initialized.setUp(
              cluster.nodes(),
              "trial",
              Initialized.directory(cluster),
              "--etcd=" + etcd.url(),
              "--etcd-cacert=" + etcd.certificate(),
              "--etcd-username=agent",
              "--etcd-password-file=" + password);
      assertThat(output).doesNotContain("could not check");
      cluster.expectEtcd();
      cluster.startAll();
      var first = cluster.awaitHealthy();
      cluster.awaitQuorum(first, 2);

      assertThat(first.query("SELECT ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)"))
          .containsExactly("t", "t");
      assertThat(first.terminal("doctor").run())
          .containsPattern("ok +security")
          .doesNotContain("security:");
      first.operate("password", "rotate", "replication", "--force");
      first.execute("CREATE TABLE t AS SELECT 1 AS n");

      first.crash();
      var second = cluster.awaitPrimary(cluster.others(first), TestCluster.TIMEOUT);
      second.executeSlow("INSERT INTO t VALUES (10)");
      first.start();
      assertThat(cluster.awaitHealthy()).isSameAs(second);

      second.operate("switchover", "--candidate", first.name(), "--force");
      assertThat(cluster.awaitHealthy()).isSameAs(first);
      assertThat(first.query("SELECT sum(n) FROM t")).containsExactly("11");
    }
  }

  /** An etcd with a self-signed certificate. It ends with the other processes of the directory. */
  private record Server(Place place, Path folder) {
    String url() {
      return "https://" + place.host() + ":2379";
    }

    Path certificate() {
      return folder.resolve("etcd.crt");
    }

    void start() {
      var key = folder.resolve("etcd.key");
      var request =
          ("openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=etcd"
                  + " -addext subjectAltName=IP:%s -keyout %s -out %s")
              .formatted(place.host(), key, certificate());
      new Launch(List.of(request.split(" "))).require();
      var server =
          ("etcd --data-dir=%s/etcd --listen-client-urls=%s --advertise-client-urls=%2$s"
                  + " --cert-file=%s --key-file=%s")
              .formatted(folder, url(), certificate(), key);
      var program = new HostProgram(place, List.of(server.split(" ")), folder.resolve("etcd.log"));
      program.start();
      Await.until(
          "etcd",
          TestCluster.TIMEOUT,
          () -> post("kv/range", "{'key':'AA=='}").run().contains("revision"),
          program::log);
    }

    /** The range ends at '0', the character after '/'. */
    void admitOnly(String user, String password, String directory) {
      addUser("root", "another secret");
      addUser(user, password);
      var permission =
          "{'name':'%s','perm':{'permType':'READWRITE','key':'%s','range_end':'%s'}}"
              .formatted(user, base64(directory + "/"), base64(directory + "0"));
      post("auth/role/grant", permission).require();
      post("auth/enable", "{}").require();
    }

    private void addUser(String name, String password) {
      post("auth/user/add", "{'name':'%s','password':'%s'}".formatted(name, password)).require();
      post("auth/role/add", "{'name':'%s'}".formatted(name)).require();
      post("auth/user/grant", "{'user':'%s','role':'%1$s'}".formatted(name)).require();
    }

    private Launch post(String path, String json) {
      var body = json.replace('\'', '"');
      var target = url() + "/v3/" + path;
      var cacert = certificate().toString();
      return new Launch(
              List.of("curl", "-fsS", "--noproxy", "*", "--cacert", cacert, "-d", body, target))
          .inside(place.namespace());
    }

    private static String base64(String text) {
      return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
  }
}
