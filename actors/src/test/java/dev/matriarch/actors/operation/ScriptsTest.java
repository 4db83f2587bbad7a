package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Supervisor;
import dev.matriarch.actors.TestAgent;
import dev.matriarch.actors.TestSystem;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The operator's scripts that run before a promotion or a stop. */
@Tag("postgres")
class ScriptsTest {
  private static final NodeId A = new NodeId("a");

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost host;
  private TestAgent a;
  private String identifier;

  @BeforeEach
  void leads() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    var root = TestPlace.directory("matriarch-actors");
    // Each script records whether PostgreSQL is running, and then runs its .does file.
    script(root, "promote");
    script(root, "stop");
    host =
        new TestHost(
            "a",
            root,
            "",
            "",
            "  pre_promote: '%1$s/promote \"two words\"'%n  before_stop: %1$s/stop%n"
                .formatted(root));
    a = new TestAgent(kit, host, hub);
    a.hears(new LeaseView.Vacant(Optional.empty()));
    a.decides("the data directory is empty; unless a member has data");
    a.leads(a.record(1, A, 1, Optional.empty()));
    identifier = a.systemIdentifier();
    a.leads(record(1));
    a.isReady();
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    host.close();
  }

  private static void script(Path root, String name) throws IOException {
    var script = root.resolve(name);
    Files.writeString(
        script,
        """
        #!/bin/sh
        test -e %1$s/data/postmaster.pid && up=up
        echo "%2$s $# $1 $up" >>%1$s/told
        test ! -e %1$s/%2$s.does || . %1$s/%2$s.does
        """
            .formatted(root, name));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.writeString(root.resolve("told"), "");
    Files.setPosixFilePermissions(
        root.resolve("told"), PosixFilePermissions.fromString("rw-rw-rw-"));
  }

  private ClusterRecord record(int term) {
    var config = Map.<String, Object>of("ttl", 2);
    return a.record(term, A, term, Optional.of(identifier)).withConfig(config, 2_000);
  }

  private List<String> told() throws IOException {
    return Files.readAllLines(host.root().resolve("told"));
  }

  private String givesUp() {
    return a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp giveUp ? giveUp.occasion() : Optional.empty());
  }

  /** Makes a the leader while its server runs as a standby. */
  private void isElectedIn(int term) throws Exception {
    a.hears(new LeaseView.Vacant(Optional.of(record(1))));
    TestHost.eventually("a standby", () -> host.answers("SELECT pg_is_in_recovery()", "t"));
    a.forgetTold();
    a.leads(record(term));
  }

  @Test
  void aWinnerWhosePrePromoteScriptFailsOrHangsStepsDownWithoutAPromotion() throws Exception {
    Files.writeString(host.root().resolve("promote.does"), "echo the address is taken >&2; exit 3");
    host.kill();
    isElectedIn(2);
    assertThat(givesUp()).contains("pre_promote", "exited with status 3: the address is taken");
    assertThat(host.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
    assertThat(told()).containsExactly("promote 1 two words up");
    assertThat(a.view().self().ability().orElseThrow().obstacle().orElseThrow())
        .as("why it does not stand again at once")
        .contains("pre_promote");

    // A script that hangs is killed after one lease period, with its children.
    kit.stop(a.supervisor);
    a = new TestAgent(kit, host, hub);
    Files.writeString(host.root().resolve("promote.does"), "sleep 1234.5");
    isElectedIn(3);
    assertThat(givesUp()).contains("pre_promote", "timed out after 2.0 s");
    assertThat(host.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
    assertThat(ProcessHandle.allProcesses())
        .noneMatch(it -> it.info().commandLine().orElse("").contains("sleep 1234.5"));

    // If the script succeeds, the server is promoted.
    kit.stop(a.supervisor);
    a = new TestAgent(kit, host, hub);
    Files.writeString(host.root().resolve("promote.does"), "exit 0");
    isElectedIn(4);
    a.isReady();
    assertThat(host.query("SELECT timeline_id FROM pg_control_checkpoint()")).isEqualTo("4");
    assertThat(told()).hasSize(3);
  }

  @Test
  void aServerIsUpWhileTheScriptRunsThatComesBeforeItsStopAndEndsWhateverThatSays()
      throws Exception {
    Files.writeString(host.root().resolve("stop.does"), "exit 1");
    a.supervisor.tell(new Supervisor.Stop(kit.<Supervisor.Stopped>createTestProbe().ref()));
    assertThat(givesUp()).isEqualTo("the agent is stopping");
    assertThat(told()).containsExactly("stop 0  up");
    assertThat(host.dataDir().resolve("postmaster.pid")).doesNotExist();
  }
}
