package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.util.List;

/** Adding, replacing and removing members, and recovering their votes. */
record Membership(Life life) {
  /** Adds a replica, converts it to a witness, and removes it. */
  void fourthMember() {
    var others = life.cluster().nodes();
    var first = others.getFirst();
    var node = life.hosts().add("node4");
    var directory = Initialized.directory(life.cluster());
    var folder = directory.resolve(node.name());
    var entry = "    %s: %s\n".formatted(node, node.place().agent());
    life.matriarch("certificate add %s %s=%s".formatted(directory, node, node.place().host()));
    others.forEach(it -> it.edit("  members:\n", "  members:\n" + entry));
    UncheckedFiles.write(
        folder.resolve("matriarch.yml"),
        UncheckedFiles.read(first.file())
            .replace("name: " + first, "name: " + node)
            .replace(
                "connect_address: " + first.place().host(),
                "connect_address: " + node.place().host())
            .replaceAll("(certfile|keyfile|cafile): '.*/(.*)'", "$1: /etc/matriarch/$2")
            .replace(first.folder().toString(), node.folder().toString()));
    life.terminal().matriarch(node, "install --to %s %s".formatted(Hosts.etc(node), folder));
    OsProcess.require(
        List.of("cp", "-p", Hosts.etc(node) + "/matriarch.yml", node.file().toString()));
    node.start();
    life.hosts().poolers().start(node);
    life.terminal().matriarch(first, "restart-agent node1 node2 node3");
    life.inspection().awaitWhole();
    life.applications().checkRows();

    life.hosts().stopAgent(node);
    node.convertToWitness();
    node.start();
    life.inspection().awaitWhole();

    life.hosts().stopAgent(node);
    life.matriarch("member remove " + node);
    life.hosts().powerOff(node);
    life.cluster().removeLastHost();
    others.forEach(it -> it.edit(entry, ""));
    life.matriarch("restart-agent node1 node2 node3");
  }

  /** Adds a replica, replaces its host, moves it and removes it, and touches no other member. */
  void memberCommands() {
    var origin = life.anyMember();
    var node = life.hosts().add("extra");
    var directory = Initialized.directory(life.cluster());
    life.terminal()
        .matriarch(
            origin, "member add %s=%s --dir %s".formatted(node, node.place().host(), directory));
    Initialized.join(life.cluster(), node, origin);
    runAndPowerOff(node);

    life.terminal().matriarch(origin, "member replace %s --dir %s".formatted(node, directory));
    Initialized.join(life.cluster(), node, origin);
    runAndPowerOff(node);

    var old = node.place().host();
    life.cluster().move(node);
    life.matriarch(
        "member set-address %s %s --dir %s".formatted(node, node.place().host(), directory));
    life.terminal()
        .matriarch(
            node,
            "install --certificates --to %s %s"
                .formatted(Hosts.etc(node), directory.resolve(node.name())));
    node.edit(old + ":", node.place().host() + ":");
    runAndPowerOff(node);

    life.matriarch("member remove " + node);
    life.cluster().removeLastHost();
  }

  private void runAndPowerOff(JvmNode node) {
    life.hosts().powerOn(node);
    life.inspection().awaitWhole();
    life.applications().checkRows();
    life.hosts().powerOff(node);
  }

  void replaceHost() {
    var node = life.anyMember();
    life.hosts().powerOff(node);
    life.applications().awaitCommit();
    replace(node);
  }

  private void replace(JvmNode node) {
    UncheckedFiles.delete(node.dataDir());
    UncheckedFiles.delete(node.stateDir());
    life.hosts().powerOn(node);
  }

  void damagedVoterFile() {
    var node = life.anyStandby();
    life.hosts().stopAgent(node);
    UncheckedFiles.write(voterFile(node), "damaged");
    var mark = node.logMark();
    node.start();
    life.await(
        "the agent to notice",
        () -> node.logSince(mark).stream().anyMatch(it -> it.contains("has stopped voting")));
    life.inspection().awaitDoctorRed(life.leader(), "voter");
    life.hosts().stopAgent(node);
    UncheckedFiles.delete(voterFile(node));
    node.start();
  }

  void lossOfVoterState() {
    life.saveConfiguration();
    life.cluster().nodes().parallelStream().forEach(life.hosts()::stopAgent);
    life.cluster().nodes().forEach(it -> UncheckedFiles.delete(voterFile(it)));
    life.cluster().startAll();
  }

  private static Path voterFile(JvmNode node) {
    return node.stateDir().resolve("voter.json");
  }

  void lossOfQuorum() {
    var survivor = life.anyMember();
    var lost = life.cluster().others(survivor);
    var replicated = System.nanoTime();
    life.applications().checkRows();
    lost.forEach(life.hosts()::powerOff);
    life.inspection().awaitDoctorRed(survivor, "unreachable");
    life.hosts().stopAgent(survivor);
    // These agents run as root, and the directory is postgres's unless one has created it again.
    var advice = List.of("chown", "root", survivor.stateDir().toString());
    if (life.terminal()
        .attempt(survivor, "recover-majority --show")
        .contains(String.join(" ", advice))) {
      OsProcess.require(advice);
    }
    life.terminal().matriarch(survivor, "recover-majority", "trial\n");
    survivor.start();
    life.applications().awaitCommit();
    replace(lost.getFirst());
    life.cluster().awaitHealthy(List.of(survivor, lost.getFirst()));
    replace(lost.getLast());
    life.applications().discardSince(replicated);
  }
}
