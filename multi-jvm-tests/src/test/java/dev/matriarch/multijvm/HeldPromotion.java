package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;

/** Stops the cluster's next promotion halfway, so that a test can kill the winner just then. */
public final class HeldPromotion {
  private final TestCluster cluster;
  private final Path note;

  /** Only the first server that creates the directory waits. */
  public HeldPromotion(TestCluster cluster, JvmNode leader) {
    this.cluster = cluster;
    var held = cluster.directory("promotion").resolve("held");
    note = held.resolve("data-directory");
    var command = "if mkdir %s; then pwd > %s; sleep 600; fi".formatted(held, note);
    var settings =
        "{\"postgresql\": {\"recovery_conf\": {\"recovery_end_command\": \"%s\"}}}"
            .formatted(command);
    var answer = leader.rest().patch("/config", settings, TestCluster.TIMEOUT);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    for (var standby : cluster.others(leader)) {
      cluster.await(
          "recovery_end_command on " + standby,
          TestCluster.TIMEOUT,
          () -> standby.tryQuery("SHOW recovery_end_command").orElse("").contains("mkdir"));
    }
  }

  /** Returns the member that is being promoted. */
  public JvmNode awaitWinner() {
    cluster.await(
        "a promotion",
        TestCluster.TIMEOUT.multipliedBy(3),
        () -> Files.exists(note) && UncheckedFiles.read(note).endsWith("\n"));
    var dataDir = Path.of(UncheckedFiles.read(note).strip());
    return cluster.nodes().stream()
        .filter(it -> dataDir.startsWith(it.folder()))
        .findFirst()
        .orElseThrow();
  }
}
