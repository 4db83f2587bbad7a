package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The procedures that read the backups and the WAL archive. */
record Restores(Life life) {
  private static final String BOOTSTRAP =
      """

      bootstrap:
        method: pgbackrest
        pgbackrest:
          command: pgbackrest --stanza=main restore
          no_params: true
          keep_existing_recovery_conf: true
      """;

  void aborted() {
    life.matriarch("restore --to latest --on " + life.anyMember());
    life.matriarch("restore --abort");
  }

  /** Undoes a {@code DROP TABLE}. */
  void pointInTime() {
    life.sql(life.leader(), "CREATE TABLE precious AS SELECT 1");
    var moment = System.nanoTime();
    var target = Instant.now().truncatedTo(ChronoUnit.MICROS);
    life.sql(life.leader(), "DROP TABLE precious");
    life.matriarch("restore --to %s --on %s".formatted(target, life.anyMember()));
    life.matriarch("restore --replace-data");
    life.applications().discardSince(moment);
    // This fails unless the table is back.
    life.sql(life.leader(), "DROP TABLE precious");
    life.inspection().awaitWhole();
    life.matriarch("restore --finish");
  }

  void lossOfAllData() {
    var archived = loseAllData();
    life.cluster().nodes().forEach(life.hosts()::powerOn);
    life.await("all agents", () -> life.cluster().isJoined(life.cluster().nodes()));
    life.inspection().awaitDoctorRed(life.anyMember(), "no leader");
    life.matriarch("restore --to latest --on " + life.anyMember());
    life.matriarch("restore --replace-data");
    life.applications().discardSince(archived);
  }

  /** Removes the cluster, and bootstraps it from the backup. */
  void newCluster() {
    life.saveConfiguration();
    var leader = life.leader();
    var archived = loseAllData();
    for (var node : life.cluster().nodes()) {
      life.cluster().network().plug(life.cluster().number(node));
      // In etcd the leader key may outlast its host, and the command then asks for its name.
      life.terminal()
          .patronictl(node, "remove trial", "trial\nYes I am aware\n%s\n".formatted(leader));
      node.edit("\nbootstrap:\n", BOOTSTRAP);
    }
    life.cluster().nodes().forEach(life.hosts()::powerOn);
    var cluster = life.cluster();
    cluster.awaitPrimary(cluster.nodes(), TestCluster.TIMEOUT.plus(cluster.copyTime()));
    life.applications().discardSince(archived);
    life.matriarch("backup --type full");
  }

  /** Leaves all hosts off, and returns a moment before which every commit is in the archive. */
  private long loseAllData() {
    var archived = System.nanoTime();
    life.inspection().awaitArchived(life.leader());
    life.cluster().nodes().forEach(life.hosts()::powerOff);
    life.cluster().nodes().forEach(it -> UncheckedFiles.delete(it.dataDir()));
    return archived;
  }
}
