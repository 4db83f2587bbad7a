package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.Reaper;
import dev.matriarch.persistence.etcd.EtcdCallException;
import dev.matriarch.persistence.etcd.EtcdStore;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Matriarch reads the etcd keys that a real Patroni has written. */
@Tag("patroni")
class PatroniOnEtcdTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final List<Integer> ETCD = List.of(4, 5, 6);

  private final List<AutoCloseable> afterwards = new ArrayList<>();
  private Path folder = Path.of("");

  @BeforeEach
  void makeFolder() throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    assumeTrue(PatroniMember.isPossible(), "there is no Patroni here: apt-get install patroni");
    folder = Files.createTempDirectory("matriarch-etcd");
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @AfterEach
  void end() throws Exception {
    for (var it : afterwards.reversed()) {
      it.close();
    }
    assertThat(OsProcess.of(folder)).isEmpty();
    try (var files = Files.walk(folder)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private <T extends AutoCloseable> T closing(T later) {
    afterwards.add(later);
    return later;
  }

  @Test
  void threeMembersOfPatroniAreSeenInTheirKeys() throws SQLException, EtcdCallException {
    var network = closing(Network.of(3));
    var _ = closing(new Reaper(folder));
    closing(() -> OsProcess.killAll(folder));
    var etcd = EtcdServers.start(ETCD, network::join, folder);
    var settings = ClusterSettings.small(PatroniMember.TTL_MIN).with("retry_timeout", "5");
    var members =
        IntStream.rangeClosed(1, 3)
            .mapToObj(it -> {
              var name = "node" + it;
              var place = network.place(it);
              var yaml = PatroniMember.file(name, place, folder, etcd.hosts(), settings);
              return PatroniMember.with(name, place, folder, yaml);
            })
            .toList();
    members.forEach(PatroniMember::start);
    var passages =
        etcd.places().stream()
            .map(it -> closing(new NetworkTunnel(it, network.clients())))
            .toList();
    var store =
        closing(
            new EtcdStore(
                new EtcdSettings(
                    "/service/trial/",
                    passages.stream()
                        .map(it -> URI.create("http://127.0.0.1:" + it.port()))
                        .toList(),
                    Optional.empty(),
                    true,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    EtcdSettings.Verification.FULL)));
    Await.until(
        "a leader with two standbys that stream",
        PATIENCE,
        () -> isWhole(store),
        () -> logs(etcd, members));

    var leader = members.stream().filter(it -> it.rest().isPrimary()).findFirst().orElseThrow();
    try (var connection = leader.connect();
        var statement = connection.createStatement()) {
      statement.execute("CREATE TABLE kept AS SELECT 1 AS n");
    }
    var keys = store.read();
    assertThat(keys.leader().orElseThrow().name()).isEqualTo(leader.name());
    assertThat(keys.initialize().value().orElseThrow()).matches("\\d{19}");
    assertThat(keys.config().value().orElseThrow()).containsEntry("ttl", 20);
    assertThat(keys.status().value().orElseThrow().end().bytes()).isPositive();
    assertThat(keys.history().isUnreadable()).isFalse();
    assertThat(keys.members().values())
        .allSatisfy(it -> {
          assertThat(it.runsMatriarch()).isFalse();
          assertThat(it.lease()).isNotZero();
          assertThat(it.status().state()).isEqualTo(PgState.RUNNING);
          assertThat(it.status().timeline()).contains(1);
          assertThat(it.status().newest()).isPresent();
          assertThat(it.status().postgres()).isPresent();
          assertThat(it.status().apiUrl()).matches("http://10\\.77\\.0\\.\\d:8008/patroni");
        });

    // Disconnect etcd's leader. Reads through the other servers must keep working.
    var cut = etcd.awaitLeader(ETCD);
    network.unplug(cut);
    etcd.awaitLeader(ETCD.stream().filter(it -> it != cut).toList());
    assertThat(leader.rest().isPrimary()).isTrue();
    network.plug(cut);
  }

  private static boolean isWhole(EtcdStore store) {
    try {
      var keys = store.read();
      return keys.members().size() == 3
          && keys.members().values().stream()
              .allMatch(it ->
                  it.status().state() == PgState.RUNNING && it.status().timeline().isPresent())
          && leaderRuns(keys);
    } catch (EtcdCallException e) {
      return false;
    }
  }

  private static boolean leaderRuns(EtcdKeys keys) {
    return keys.leader()
        .flatMap(it -> Optional.ofNullable(keys.members().get(new NodeId(it.name()))))
        .filter(it -> it.status().role() == PgRole.PRIMARY)
        .isPresent();
  }

  private static String logs(EtcdServers etcd, List<PatroniMember> members) {
    return etcd.logs()
        + members.stream().map(PatroniMember::log).collect(Collectors.joining("\n", "\n", ""));
  }
}
