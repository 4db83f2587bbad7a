package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;

/**
 * Changing what is set once for all members. No agent restarts, and each step undoes its change.
 */
record SharedSettings(Life life) {

  void clientAccess() {
    var before = life.matriarch("show-config");
    var line = "host all all 198.51.100.0/24 scram-sha-256";
    replace(before.replaceFirst("(?m)^( *- )local all all peer$", "$0\n$1" + line));
    set("pgbouncer.databases.postgres=pool_size=17");
    onAll(
        "the new rule",
        it ->
            it.query("SELECT address FROM pg_hba_file_rules WHERE address = '198.51.100.0'").size()
                == 1);
    onAll(
        "the new pool size",
        it -> life.hosts().poolers().console(it, "SHOW DATABASES").contains("|17|"));
    replace(before);
  }

  void virtualIp() {
    var cluster = life.cluster();
    var second = "10.77.0.151";
    var ip =
        VirtualIp.byKeepers(
            cluster.network(), cluster.folder(), cluster.logs(), VirtualIp.IPV4, second);
    cluster.nodes().forEach(it -> ip.boot(cluster.number(it)));
    try (var watch = ip.watch()) {
      set("virtual_ip=" + VirtualIp.IPV4);
      awaitOnLeader(ip, VirtualIp.IPV4);
      life.matriarch("switchover --force");
      awaitOnLeader(ip, VirtualIp.IPV4);
      set("virtual_ip=" + second);
      awaitOnLeader(ip, second);
      set("virtual_ip=null");
      life.await(
          "the addresses to be removed",
          () -> ip.addresses().stream().allMatch(it -> ip.holders(it).isEmpty()));
      life.require("no address on two hosts", watch.overlaps().isEmpty());
    }
    for (var node : cluster.nodes()) {
      ip.addresses().forEach(it -> ip.program(cluster.number(node), it).close());
    }
  }

  private void awaitOnLeader(VirtualIp ip, String address) {
    var leader = List.of(life.cluster().number(life.leader()));
    life.await(address + " on the leader", () -> ip.holders(address).equals(leader));
  }

  /** Moves from the hosts' own configuration to an empty repository, and back. */
  void backupRepository() {
    var directory = life.cluster().directory("backup-" + life.random().nextInt(Integer.MAX_VALUE));
    var nodes = life.cluster().nodes();
    set("backup.repository=" + directory);
    onAll(
        "the agent's file",
        it ->
            Files.exists(written(it))
                && UncheckedFiles.read(written(it)).contains(directory.toString()));
    nodes.forEach(it -> OsProcess.require(List.of("ln", "-sb", written(it).toString(), own(it))));
    life.matriarch("backup");
    life.require("a backup in " + directory, Files.exists(directory.resolve("backup/main/latest")));

    nodes.forEach(it -> OsProcess.require(List.of("mv", own(it) + "~", own(it))));
    set("backup.repository=null");
    life.matriarch("backup");
  }

  private static Path written(JvmNode node) {
    return node.stateDir().resolve("pgbackrest.conf");
  }

  private String own(JvmNode node) {
    return life.hosts().pgBackRestFile(node).toString();
  }

  private void set(String setting) {
    life.matriarch("edit-config -s " + setting);
  }

  private void replace(String configuration) {
    life.terminal().matriarch(life.anyMember(), "edit-config --force --replace -", configuration);
  }

  private void onAll(String what, Predicate<JvmNode> holds) {
    life.await(what + " on all members", () -> life.cluster().nodes().stream().allMatch(holds));
  }
}
