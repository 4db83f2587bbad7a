package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.ArrayList;
import java.util.Collections;

/** Stops and starts the whole cluster, as the manual describes it. */
record ClusterStop(Life life) {

  void run() {
    var nodes = life.cluster().nodes();
    var leader = life.leader();
    var standbys = life.standbys();
    var promotions = promotions();

    life.matriarch("pause --wait");
    life.stopPostgres(leader);
    standbys.forEach(life::stopPostgres);
    for (var node : nodes) {
      life.hosts().stopAgent(node);
      life.hosts().powerOff(node);
    }

    var order = new ArrayList<>(nodes);
    Collections.shuffle(order, life.random());
    order.forEach(life.hosts()::powerOn);
    life.await(
        "all members to be listed as stopped",
        () -> nodes.stream().allMatch(ClusterStop::listsAllStopped));
    life.matriarch("resume");

    life.inspection().awaitWhole();
    life.require("exactly one promotion", promotions() == promotions + 1);
  }

  private int promotions() {
    var leader = life.leader();
    var timeline = life.cluster().awaitTimeline(leader);
    var file = leader.dataDir().resolve("pg_wal/%08X.history".formatted(timeline));
    return timeline == 1
        ? 0
        : (int) UncheckedFiles.read(file).lines().filter(it -> it.matches("\\d.*")).count();
  }

  private static boolean listsAllStopped(JvmNode node) {
    return node.rest()
        .json("/cluster")
        .filter(all ->
            all.path("members")
                .valueStream()
                .allMatch(it -> it.path("state").asText().equals("stopped")))
        .isPresent();
  }
}
