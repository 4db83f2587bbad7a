package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;

/** Upgrades of PostgreSQL, and the ways back. */
record Upgrades(Life life) {
  private static final String UPGRADE = "upgrade --to " + Hosts.NEW_MAJOR;

  void minor() {
    life.hosts().installPostgres(Hosts.OLD_MAJOR, Hosts.NEW_MINOR);
    life.matriarch("restart --rolling --force --pg-version " + Hosts.NEW_MINOR);
    requireVersion(Hosts.NEW_MINOR);
  }

  void major() {
    life.matriarch(UPGRADE + " --check");
    life.matriarch(UPGRADE);
    requireVersion(Hosts.NEW_MAJOR + ".");
    life.matriarch("upgrade --finish");
  }

  void reverted() {
    var before = System.nanoTime();
    life.matriarch(UPGRADE);
    requireVersion(Hosts.NEW_MAJOR + ".");
    life.matriarch("upgrade --revert");
    life.applications().discardSince(before);
    requireVersion(Hosts.OLD_MAJOR + ".");
  }

  /** Runs {@code pg_upgrade} by hand, and then returns to the old version. */
  void manual() {
    var leader = life.leader();
    var from = life.hosts().programs(Hosts.OLD_MAJOR);
    var to = life.hosts().programs(Hosts.NEW_MAJOR);
    var data = leader.dataDir().toString();
    var next = data + ".new";
    var terminal = life.terminal();
    terminal.asPostgres(
        leader, to.path("initdb"), "--data-checksums", "--encoding=UTF8", "-D", next);
    life.matriarch("pause --wait");
    life.stopPostgres(leader);
    var stopped = System.nanoTime();
    terminal.asPostgres(
        leader,
        to.path("pg_upgrade"),
        "-b",
        from.folder().toString(),
        "-B",
        to.folder().toString(),
        "-d",
        data,
        "-D",
        next,
        "-O",
        "-c wal_level=logical");
    terminal.asPostgres(
        leader,
        "cp",
        data + "/postgresql.base.conf",
        data + "/pg_hba.conf",
        data + "/pg_ident.conf",
        next);
    accept(leader, next);
    terminal.asPostgres(leader, to.path("vacuumdb"), "--all", "--analyze-in-stages");
    requireVersion(Hosts.NEW_MAJOR + ".");

    life.matriarch("pause --wait");
    life.stopPostgres(leader);
    accept(
        leader,
        UncheckedFiles.list(leader.folder()).stream()
            .map(Path::toString)
            .filter(it -> it.endsWith(".replaced"))
            .findFirst()
            .orElseThrow());
    life.applications().discardSince(stopped);
    requireVersion(Hosts.OLD_MAJOR + ".");
  }

  private void accept(JvmNode node, String directory) {
    life.matriarch("accept-data %s --directory %s".formatted(node, directory));
    life.matriarch("backup --stanza-upgrade");
  }

  private void requireVersion(String prefix) {
    life.inspection().awaitWhole();
    for (var node : life.cluster().nodes()) {
      life.require(
          "version %s on %s".formatted(prefix, node),
          node.query("SHOW server_version").getFirst().startsWith(prefix));
    }
    life.applications().checkRows();
  }
}
