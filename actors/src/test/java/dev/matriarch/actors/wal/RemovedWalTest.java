package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Members;
import dev.matriarch.actors.TestAgent;
import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.StatusBuilder;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standby that accepts no connections, and needs WAL that the leader has removed. */
@Tag("wal")
class RemovedWalTest {
  @Test
  void theGapIsFoundWithoutASession() throws Exception {
    var template = WalScene.server("a", TestPrograms.BINARIES.directory());
    var walCase =
        new WalCase(
            WalState.OVERFLOWED_TRANSACTION,
            WalCase.Server.CRASHED_STANDBY,
            WalCase.Election.ASYNCHRONOUS,
            WalCase.Leader.EQUAL);
    try (var _ = template.host();
        var scene = new WalScene(template, walCase, new Random(1))) {
      WalStatesTest.initialize(template);
      var leader = scene.startLeader(scene.prepare()).host();
      for (var round = 0; round < 2; round++) {
        leader.execute("SELECT pg_switch_wal()");
        leader.execute("CHECKPOINT");
      }
      var current = leader.query("SELECT redo_wal_file FROM pg_control_checkpoint()");
      try (var segments =
          Files.newDirectoryStream(leader.dataDir().resolve("pg_wal"), "?".repeat(24))) {
        for (var segment : segments) {
          if (String.valueOf(segment.getFileName()).compareTo(current) < 0) {
            Files.delete(segment);
          }
        }
      }
      var member = scene.member.host();
      var identifier = ControlFile.read(member.dataDir()).orElseThrow().systemIdentifier();
      var kit = TestSystem.create();
      try {
        var hub = new TestAgent.Hub(kit);
        var agent = new TestAgent(kit, member, hub);
        agent.decides("loading the voter state file");
        hub.ref.tell(
            new Members.Publish(
                new StatusBuilder(leader.name())
                    .running(PgRole.PRIMARY, 2)
                    .postgres(Optional.of(leader.endpoint()))
                    .ready(true)
                    .build()));
        agent.hears(
            new LeaseView.Theirs(
                leader.name(), agent.record(2, leader.name(), 2, Optional.of(identifier))));

        TestHost.eventually(
            "the gap is reported",
            () ->
                agent
                    .view()
                    .self()
                    .trouble()
                    .orElse("")
                    .contains("the leader has removed the WAL"));
        assertThat(scene.memberLog()).contains("has already been removed");
      } finally {
        kit.shutdownTestKit();
      }
    }
  }
}
