package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;

/** Everything that a step acts on. */
record Life(
    TestCluster cluster,
    Hosts hosts,
    Terminal terminal,
    Applications applications,
    Inspection inspection,
    Random random) {
  JvmNode leader() {
    return cluster.awaitPrimary();
  }

  List<JvmNode> standbys() {
    return cluster.others(leader());
  }

  JvmNode anyStandby() {
    return any(standbys());
  }

  JvmNode anyMember() {
    return any(cluster.nodes());
  }

  private JvmNode any(List<JvmNode> nodes) {
    return nodes.get(random.nextInt(nodes.size()));
  }

  /** Runs a command on any member whose agent is running. */
  String matriarch(String words) {
    return terminal.matriarch(
        any(cluster.nodes().stream().filter(JvmNode::isAgentAlive).toList()), words);
  }

  /** Runs SQL with psql, which has no short time limit. */
  String sql(JvmNode node, String sql) {
    return terminal.asPostgres(node, hosts.programs(node).path("psql"), "-XAtc", sql).strip();
  }

  void stopPostgres(JvmNode node) {
    terminal.asPostgres(
        node, hosts.programs(node).path("pg_ctl"), "stop", "-D", node.dataDir().toString());
  }

  /** Copies the dynamic configuration into {@code bootstrap.dcs} of all members. */
  void saveConfiguration() {
    var section = Matcher.quoteReplacement("  dcs:\n" + matriarch("show-config").strip().indent(4));
    cluster
        .nodes()
        .forEach(it -> it.edit(text -> text.replaceFirst("  dcs:.*\n(    .*\n)+", section)));
  }

  void await(String what, BooleanSupplier condition) {
    Await.until(what, TestCluster.TIMEOUT, condition);
  }

  void require(String what, boolean holds) {
    if (!holds) {
      throw new AssertionError("expected " + what);
    }
  }
}
