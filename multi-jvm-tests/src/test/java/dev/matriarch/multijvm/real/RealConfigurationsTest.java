package dev.matriarch.multijvm.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Bootstraps single-node clusters from real-world Patroni configurations. The agent runs as the
 * PostgreSQL user, as Patroni does.
 */
@Tag("patroni")
class RealConfigurationsTest {
  private static final Path FILES = Path.of("src/test/resources/patroni");

  /** Libraries that exist only in Spilo's image. */
  private static final String OF_SPILO =
      "'bg_mon,pg_stat_statements,pgextwlist,pg_auth_mon,set_user'";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "debian-package | pg1 | SHOW log_filename | postgresql-15-main.log | ",
        "spilo | acid-main-0 | SHOW log_rotation_age | 1d | post_init.sh zalandos postgres://",
        "vip-callbacks | node1 | SHOW wal_level | replica | has_vip.sh on_start primary pgha",
      })
  void foundACluster(String file, String name, String question, String answer, String call)
      throws IOException {
    founds(file, name, question, answer, call);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "autobase | pg1 | SHOW auto_explain.log_min_duration | 10s | ",
        "pigsty-oltp | pg-main-1 | SHOW deadlock_timeout | 50ms | pg-failover-callback on_start"
            + " primary pg-main",
        "thingsboard-zookeeper | pg1 | SHOW unix_socket_directories | . | ",
        "rhel-tls-slots | pg1 | SELECT slot_name FROM pg_replication_slots | pg_failover_slot | ",
        "vagrant-consul | pg01 | SHOW max_connections | 101 | ",
        "notifications | pg1 | SHOW data_checksums | on | notification.py on_start primary main",
        "railway-ipv6 | pg1 | SHOW ssl | on | post-bootstrap postgres://",
      })
  void foundAClusterToo(String file, String name, String question, String answer, String call)
      throws IOException {
    founds(file, name, question, answer, call);
  }

  private static void founds(String file, String name, String question, String answer, String call)
      throws IOException {
    var author = Files.readString(FILES.resolve(file + ".yml"));
    try (var cluster = TestCluster.onLoopback("real-" + file, 1)) {
      var node = cluster.node(1);
      var more = author.contains("data_dir") ? "" : rest(node.folder());
      var host = RealHost.of(cluster, author.replace(OF_SPILO, "''"), name, more);
      var program = node.folder().resolve("matriarch");
      Files.writeString(
          program,
          "#!/bin/sh\nexec setpriv --reuid=postgres --regid=postgres --init-groups %s \"$@\"\n"
              .formatted(Distribution.program()));
      Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
      node.setProgram(program);
      node.start();
      cluster.awaitPrimary(cluster.nodes(), TestCluster.TIMEOUT);
      cluster.await(
          answer,
          TestCluster.TIMEOUT,
          () -> host.answers(question, answer) && (call == null || host.wasCalled(call)));
      assertThat(node.stop(Duration.ofSeconds(60))).isZero();
    }
  }

  /** The keys missing from a file that relies on environment variables. */
  private static String rest(Path folder) {
    return """
      data_dir: %s/data
      authentication: {superuser: {password: secret}, replication: {username: rep, password: secret}}
    scope: main
    name: pg1
    """
        .formatted(folder);
  }
}
