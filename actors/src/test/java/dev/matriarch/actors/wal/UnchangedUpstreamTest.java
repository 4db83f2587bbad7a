package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Members;
import dev.matriarch.actors.TestAgent;
import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** As a cascaded standby, which is not told to follow when its upstream changes timelines. */
@Tag("wal")
class UnchangedUpstreamTest {
  @Test
  void aStandbyThatWaitsInsideARecordIsRepairedAndStreamsAgain() throws Exception {
    var template = WalScene.server("a", TestPrograms.BINARIES.directory());
    var walCase =
        new WalCase(
            WalState.IN_RECORD_AT_SEGMENT_END,
            WalCase.Server.STANDBY,
            WalCase.Election.ASYNCHRONOUS,
            WalCase.Leader.EQUAL);
    try (var _ = template.host();
        var scene = new WalScene(template, walCase, new Random(1))) {
      WalStatesTest.initialize(template);
      var leader = scene.startLeader(scene.prepare()).host();
      leader.execute("INSERT INTO t VALUES (-1000)");
      var member = scene.member.host();
      var upstream = new Upstream(leader.name(), leader.endpoint(), RestoreLimit.NONE, true);
      PgFixture.assertDone(member.postgres.follow(member.dynamic(), upstream, false));
      TestHost.eventually(
          "it requests a later segment",
          () -> scene.memberLog().contains("is ahead of the WAL flush position"));
      var identifier = ControlFile.read(member.dataDir()).orElseThrow().systemIdentifier();
      var kit = TestSystem.create();
      try {
        var hub = new TestAgent.Hub(kit);
        var agent = new TestAgent(kit, member, hub);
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
            "it has the new row", () -> member.answers("SELECT min(n) FROM t", "-1000"));
        assertThat(Files.readString(member.postgres.resources().guardian().serverLog()))
            .as("it neither crashes, nor is stopped as diverged")
            .doesNotContain("PANIC", "fast shutdown");
      } finally {
        kit.shutdownTestKit();
      }
    }
  }
}
