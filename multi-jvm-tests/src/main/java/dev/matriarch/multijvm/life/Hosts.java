package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.archive.PgBackRestRepository;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.fault.Wipes;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.store.EtcdServers;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The hosts of the cluster: their volumes, installed programs and power. */
final class Hosts {
  /** The first major version that guarantees a subscriber's changes across a failover. */
  static final int OLD_MAJOR = 17;

  static final int NEW_MAJOR = 18;

  /** Not the newest: pg_upgrade 18.6 rejects the tables of 17.12. */
  static final String NEW_MINOR = "17.10";

  private static final String OLD_MINOR = "17.9";

  /** A restore requires 1 GB of free space. */
  private static final int VOLUME_MB = 2500;

  /** Beyond the numbers of the hosts that a life adds. */
  private static final int ETCD_HOST = 20;

  private static final String PARAMETERS =
      """
      parameters:
        wal_level: logical
        archive_mode: 'on'
        archive_timeout: 60s
        archive_command: pgbackrest --stanza=main archive-push %p
        max_wal_size: 96MB
        wal_keep_size: 64MB
        dynamic_shared_memory_type: mmap
      """;

  private final TestCluster cluster;
  private final Path pgBackRest = Unpacked.path("pgbackrest", "newest");
  private final Map<JvmNode, SmallDisk> disks = new HashMap<>();
  private final PgBouncers poolers;

  /** Installs everything, and starts nothing but etcd. */
  Hosts(TestCluster cluster, boolean withEtcd, boolean isModern) {
    this.cluster = cluster;
    installPostgres(OLD_MAJOR, OLD_MINOR);
    installPostgres(NEW_MAJOR, Integer.toString(NEW_MAJOR));
    cluster.nodes().forEach(this::provision);
    if (withEtcd) {
      var etcd = EtcdServers.start(List.of(ETCD_HOST), cluster.network()::join, cluster.folder());
      Initialized.setUp(cluster, "--no-secure", "--pool=postgres", "--etcd", etcd.hosts());
      cluster.expectEtcd();
    } else {
      Initialized.setUp(cluster, "--no-secure", "--pool=postgres");
    }
    poolers = PgBouncers.ofInit(cluster, Unpacked.path("pgbouncer", "newest").toString());
    for (var node : cluster.nodes()) {
      node.setPrograms(programs(isModern ? NEW_MAJOR : OLD_MAJOR));
      node.edit("  dcs:\n", "  dcs:\n    backup: {stanza: main}\n");
      node.edit("      parameters:\n", PARAMETERS.indent(6));
      if (isModern) {
        ModernSite.configure(node);
      }
      var sockets = "    unix_socket_directories:";

      node.edit(
          sockets,
          "ssl: 'on'\nssl_cert_file: %1$s/member.crt\nssl_key_file: %1$s/member.key"
                  .formatted(etc(node))
                  .indent(4)
              + sockets);
    }
  }

  private void provision(JvmNode node) {
    // The image is sparse. A step leaves at most three copies of the data on it.
    var megabytes = VOLUME_MB + 4L * cluster.largeMegabytes();
    disks.put(node, SmallDisk.onlyVolume(cluster, node, megabytes + "M"));
    UncheckedFiles.write(
        pgBackRestFile(node),
        """
        [global]
        repo1-path=%s
        repo1-retention-full=2
        start-fast=y
        compress-type=lz4
        log-level-file=off
        lock-path=%s
        [main]
        pg1-path=%s
        pg1-socket-path=%s
        """
            .formatted(
                cluster.directory("backup"),
                cluster.directory("locks-" + node),
                node.dataDir(),
                node.folder()));
    VirtualIp.usePipes(cluster, node);
    node.setEnvironment("PGBACKREST_LOCK_PATH", cluster.directory("locks-" + node).toString());
    node.setEnvironment("PGBACKREST_LOG_LEVEL_FILE", "off");
    node.setEnvironment("PGBACKREST_CONFIG", pgBackRestFile(node).toString());
    node.setEnvironment("PATH", pgBackRest.getParent() + ":" + System.getenv("PATH"));
  }

  /** A new host that has everything but Matriarch's files. */
  JvmNode add(String name) {
    var node = cluster.addHost(name);
    provision(node);
    poolers.install(node);
    node.logInAs(Applications.ADMINISTRATOR);
    return node;
  }

  /** Installs or replaces the binaries of a major version on all hosts. */
  void installPostgres(int major, String version) {
    cluster.directory("postgresql/" + major);
    OsProcess.require(
        List.of(
            "ln",
            "-sfn",
            PostgresPrograms.of(version).folder().toString(),
            programs(major).folder().toString()));
  }

  PostgresPrograms programs(int major) {
    return new PostgresPrograms(cluster.folder().resolve("postgresql/" + major + "/bin"));
  }

  /** The programs for the data that a member has now. */
  PostgresPrograms programs(JvmNode node) {
    return programs(
        Integer.parseInt(UncheckedFiles.read(node.dataDir().resolve("PG_VERSION")).strip()));
  }

  /** The host's {@code /etc/matriarch}. */
  static Path etc(JvmNode node) {
    return node.folder().resolve("etc");
  }

  Path pgBackRestFile(JvmNode node) {
    return cluster.folder().resolve(node + ".pgbackrest.conf");
  }

  void createStanza(JvmNode node) {
    cluster
        .asPostgres(
            pgBackRest.toString(),
            "--config=" + pgBackRestFile(node),
            "--stanza=main",
            "stanza-create")
        .require();
  }

  PgBackRestRepository repository() {
    return new PgBackRestRepository(cluster, pgBackRest, cluster.directory("backup"));
  }

  SmallDisk disk(JvmNode node) {
    return Objects.requireNonNull(disks.get(node));
  }

  /** Returns the space of deleted files and removed members to the machine that runs the test. */
  void releaseSpace() {
    disks.forEach((node, disk) -> {
      if (!cluster.nodes().contains(node)) {
        UncheckedFiles.delete(node.dataDir());
        Wipes.tidy(node);
      }
      disk.trim();
    });
  }

  PgBouncers poolers() {
    return poolers;
  }

  /** As {@code systemctl stop matriarch}. */
  void stopAgent(JvmNode node) {
    var status = node.stop(TestCluster.TIMEOUT);
    if (status != 0) {
      throw new AssertionError("the agent of %s exited with status %d".formatted(node, status));
    }
  }

  void powerOff(JvmNode node) {
    cluster.network().unplug(cluster.number(node));
    node.crash();
    OsProcess.signal("KILL", cluster.processes(node));
  }

  void powerOn(JvmNode node) {
    cluster.network().renew(cluster.number(node));
    node.start();
    poolers.start(node);
  }
}
