package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.Matriarch;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RecoverMajorityTest {
  private final StringWriter output = new StringWriter();

  @Test
  void theRecoveryAndItsReasonAreAddedToTheEvents(@TempDir Path folder) throws IOException {
    store(folder, Samples.record(1));
    var earlier = "{\"id\":\"1\",\"at\":\"2020-03-14T02:00:02.000Z\",\"kind\":\"failover\"}";
    var events = Files.createDirectory(AgentDirectory.control(folder)).resolve("events.jsonl");
    Files.writeString(events, earlier + "\n");

    var status = recover(folder);

    assertThat(status).as(output.toString()).isZero();
    assertThat(Files.readAllLines(events))
        .hasSize(2)
        .startsWith(earlier)
        .last()
        .asString()
        .contains("made a the only voting member", "\"reason\":\"site lost\"");
  }

  @Test
  void aClusterThatIsBeingHandedBackIsNotRecovered(@TempDir Path folder) throws IOException {
    var marked = Map.<String, Object>of("pause", true, "stopped_leader", "b", "hand_back", "begun");
    store(folder, Samples.record(1).withConfig(marked, 5_000));
    var before = Files.readAllBytes(folder.resolve("voter.json"));

    assertThat(recover(folder)).isEqualTo(1);

    assertThat(output.toString()).contains("is being handed back");
    assertThat(folder.resolve("voter.json")).hasBinaryContent(before);
  }

  private static void store(Path folder, ClusterRecord record) throws IOException {
    var me = new NodeId("a");
    try (var file = StateFile.open(new FileDisk(), folder.resolve("voter.json"), "main", me)) {
      var fresh = file.stored().state();
      var version = new Version(new Ballot(record.term(), me, fresh.store()), 1);
      file.save(
          file.stored().revision() + 1, fresh.accepting(new VersionedRecord(version, record)));
    }
  }

  private int recover(Path folder) throws IOException {
    var configuration =
        Files.writeString(
            folder.resolve("a.yml"),
            """
            {scope: main, name: a, restapi: {listen: 127.0.0.1}, cluster: {data_dir: %s,
              members: {a: "127.0.0.1:7401", b: "127.0.0.1:7402", c: "127.0.0.1:7403"}}}
            """
                .formatted(folder));
    return Matriarch.commandLine()
        .setOut(new PrintWriter(output))
        .setErr(new PrintWriter(output))
        .execute(
            "recover-majority",
            "-c",
            configuration.toString(),
            "--cluster=main",
            "--reason=site lost");
  }
}
