package dev.matriarch.multijvm.health;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SmallDisk;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.sweep.SweptRepository;
import dev.matriarch.testkit.Target;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** A cluster from {@code init} with PgBouncers, a repository, and agents that run as postgres. */
record WatchedCluster(
    TestCluster cluster,
    PgBouncers poolers,
    SweptRepository repository,
    Map<JvmNode, SmallDisk> disks) {
  /** Short enough for a fault to outlast it. */
  static final Duration START_TIMEOUT = Duration.ofSeconds(20);

  /** As the shipped unit does. Limits and permissions do not apply to root. */
  private static String serviceScript() {
    return """
    #!/bin/sh
    cd /
    [ "$1" = run ] || exec '%1$s' "$@"
    exec setpriv --reuid=postgres --regid=postgres --init-groups \\
      --inh-caps=+sys_nice,+ipc_lock --ambient-caps=+sys_nice,+ipc_lock '%1$s' "$@"
    """
        .formatted(Distribution.program());
  }

  static WatchedCluster start(TestCluster cluster) {
    var disks = new HashMap<JvmNode, SmallDisk>();
    cluster.nodes().forEach(it -> disks.put(it, SmallDisk.onlyVolume(cluster, it, "2500M")));
    Initialized.setUp(cluster, "--no-secure", "--pool=app", "--pool=other");
    var poolers = PgBouncers.ofInit(cluster, "pgbouncer");
    var repository = SweptRepository.of(cluster, "newest");
    var service = cluster.folder().resolve("service");
    UncheckedFiles.write(service, serviceScript());
    OsProcess.require(List.of("chmod", "755", service.toString()));
    for (var node : cluster.nodes()) {
      node.edit(
          "  dcs:\n",
          "  dcs:\n    primary_start_timeout: %d\n".formatted(START_TIMEOUT.toSeconds()));
      OsProcess.require(List.of("chgrp", "postgres", node.file().toString()));
      OsProcess.require(List.of("chmod", "640", node.file().toString()));
      node.setEnvironment("HOME", node.folder().toString());
      node.setProgram(service);
    }
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    leader.execute("CREATE ROLE app LOGIN PASSWORD '%s'".formatted(NodeFile.PASSWORD));
    leader.execute("CREATE DATABASE app OWNER app");
    poolers.startAll();
    repository.awaitFirstBackup();
    return new WatchedCluster(cluster, poolers, repository, disks);
  }

  SmallDisk disk(JvmNode node) {
    return Objects.requireNonNull(disks.get(node));
  }

  Optional<String> clientsHost() {
    return Optional.of(cluster.network().clients());
  }

  Target direct(JvmNode node) {
    return target(node, node.place(), "app", "app");
  }

  Target pooled(JvmNode node) {
    return target(node, poolers.place(node), "app", "app");
  }

  Target asSuperuser(JvmNode node) {
    return target(node, node.place(), "app", "postgres");
  }

  Target target(JvmNode node, Place place, String database, String role) {
    return () ->
        new Target.Link(
            node.name(),
            place.connect(clientsHost(), "PGDBNAME=%s&user=%s".formatted(database, role)));
  }

  /** The REST API as a load balancer on the clients' host sees it. */
  Rest rest(JvmNode node) {
    return new Rest(new Place(node.place().host(), 0, node.place().restPort(), 0, clientsHost()));
  }

  /** Starts the agents and PgBouncers that are not running. */
  void startServices() {
    cluster.startAll();
    cluster.nodes().forEach(poolers::start);
  }
}
