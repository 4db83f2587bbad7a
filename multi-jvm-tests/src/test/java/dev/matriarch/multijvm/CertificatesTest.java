package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Renewal and revocation in a running cluster. */
@Tag("operations")
class CertificatesTest {
  @Test
  void certificatesAreRenewedAndRevokedAlsoForAMemberThatIsAway() {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.asShipped("certificates", Network.Family.IPV4)) {
      Initialized.setUp(cluster, "--no-secure", "--tls", "--pool=postgres");
      var poolers = PgBouncers.ofInit(cluster, Unpacked.path("pgbouncer", "newest").toString());
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      poolers.startAll();
      var away = cluster.others(leader).getFirst();
      var third = cluster.others(leader).getLast();
      var directory = Initialized.directory(cluster);
      var alice = "--config-file=" + directory.resolve("alice.operator/matriarch.yml");
      var reload = away.launch(List.of("reload", "trial", away.name(), "--force", alice));
      leader.operate("certificate", "add", "" + directory, "--operator", "alice");
      reload.require();

      away.stop(TIMEOUT);
      var before = UncheckedFiles.read(directory.resolve(away + "/member.crt"));
      // Without a configuration, as on a host that has only the CA.
      assertThat(
              leader.launch(List.of("certificate", "renew", "" + directory, "--online")).require())
          .contains(away + " is unreachable");
      leader.operate("certificate", "revoke", "--operator", "alice", "--force");
      away.start();
      for (var node : cluster.nodes()) {
        var renewed = UncheckedFiles.read(directory.resolve(node + "/member.crt"));
        assertThat(renewed).isNotEqualTo(before);
        for (var port :
            List.of("7400", "8008", "5432 -starttls postgres", "6432 -starttls postgres")) {
          var connect =
              node.onHost(
                  List.of(
                      "sh",
                      "-c",
                      "openssl s_client -connect %s:%s </dev/null"
                          .formatted(node.place().host(), port)));
          cluster.await(
              "the new certificate of %s on port %s".formatted(node, port),
              TIMEOUT,
              () -> connect.run().contains(renewed));
        }
      }
      assertThatThrownBy(reload::require).hasMessageContaining("revoked");
      assertThat(cluster.awaitHealthy()).isEqualTo(leader);

      third.killAgent();
      assertThat(
              leader.operate(
                  "member",
                  "replace",
                  third.name(),
                  "--dir=" + directory,
                  "--force",
                  "--no-certificate",
                  "--rotate-passwords"))
          .contains("Revoked the certificates", "Rotated the superuser password");
      cluster.await(
          "the old host's replication to end",
          TIMEOUT,
          () ->
              leader.log().stream()
                  .anyMatch(it -> it.contains("ended the replication session of " + third)));
      third.start();
      cluster.await(
          "the old host to be rejected",
          TIMEOUT,
          () ->
              cluster.others(third).stream()
                  .allMatch(node ->
                      node.log().stream()
                          .anyMatch(
                              it -> it.contains("rejected the TLS certificate of CN=" + third))));
      assertThat(third.stateDir().resolve("passwords.json")).doesNotExist();

      assertThat(directory.resolve(third + "/matriarch.yml"))
          .content()
          .contains(leader.operate("password", "show", "restapi").strip());

      third.crash();
      leader.operate("certificate", "renew", "" + directory, third.name());
      // Without a certificate, the file keeps the leader's TLS paths, which stand in for these.
      var file = directory.resolve(third + "/matriarch.yml");
      UncheckedFiles.write(
          file, UncheckedFiles.read(file).replace(leader.folder() + "/etc/", "/etc/matriarch/"));
      Initialized.join(cluster, third, leader);
      third.start();
      cluster.await(
          "the new host to stream",
          TIMEOUT,
          () -> cluster.withRole(leader, "quorum_standby").contains(third));

      third.stop(TIMEOUT);
      var answers = cluster.folder().resolve("answers");
      UncheckedFiles.write(answers, "y\ny\n");
      assertThat(away.terminal("member", "remove", third.name()).reading(answers).require())
          .contains("Revoked the certificates", "matriarch password rotate all")
          .doesNotContain("Rotated");
      assertThat(away.operate("certificate", "list", "-f", "tsv"))
          .contains("alice\trevoked", third + "\trevoked", away + "\tvalid");
    }
  }
}
