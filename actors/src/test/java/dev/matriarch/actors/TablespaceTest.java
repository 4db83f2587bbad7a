package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tablespaces are cloned, reinitialized and rewound together with the data directory. */
@Tag("postgres")
class TablespaceTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent a;

  @BeforeEach
  void start() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    hostA = new TestHost("a");
    // The members share a host, so the location is remapped. The rate limit leaves time to
    // interrupt the clone.
    var root = TestPlace.directory("matriarch-actors");
    var options =
        "  basebackup: {max-rate: 16M, tablespace-mapping: '%s=%s'}%n"
            .formatted(space(hostA.root()), space(root));
    hostB = new TestHost("b", root, "", options);
    a = new TestAgent(kit, hostA, hub);
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  private static Path space(Path root) {
    return root.resolve("space");
  }

  private String found() throws Exception {
    a.hears(new LeaseView.Vacant(Optional.empty()));
    a.decides("the data directory is empty; unless a member has data");
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = a.systemIdentifier();
    a.leads(a.record(1, A, 1, Optional.of(identifier)));
    a.isReady();
    for (var root : List.of(hostA.root(), hostB.root())) {
      Files.createDirectory(space(root));
      Files.setOwner(space(root), Files.getOwner(hostA.dataDir()));
      Files.setPosixFilePermissions(space(root), PosixFilePermissions.fromString("rwx------"));
    }
    hostA.execute("CREATE TABLESPACE space LOCATION '%s'".formatted(space(hostA.root())));
    hostA.execute(
        "CREATE TABLE t TABLESPACE space AS SELECT n, repeat('x', 1000) FROM generate_series(1,"
            + " 20000) n");
    return identifier;
  }

  private boolean copyHasBegun() throws IOException {
    try (var files = Files.walk(space(hostB.root()))) {
      return files.anyMatch(Files::isRegularFile);
    }
  }

  private void killCopy() {
    ProcessHandle.allProcesses()
        .filter(it ->
            it.info().commandLine().orElse("").contains("pg_basebackup")
                && it.info().commandLine().orElse("").contains(hostB.root().toString()))
        .forEach(ProcessHandle::destroyForcibly);
  }

  @Test
  void tablespacesSurviveAnInterruptedCloneAReinitializationAndARewind() throws Exception {
    var identifier = found();
    var first = a.record(1, A, 1, Optional.of(identifier));
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    TestHost.eventually("a copy has begun", this::copyHasBegun);
    killCopy();
    b.streams();
    TestHost.eventually("b has it", () -> hostB.answers("SELECT count(*) FROM t", "20000"));

    var before = hostB.postmaster();
    b.supervisor.tell(new Supervisor.Task(NodeTask.REBUILD));
    TestHost.eventually(
        "copied anew",
        () -> hostB.hasRestartedSince(before) && hostB.answers("SELECT count(*) FROM t", "20000"));
    b.streams();

    var second = b.record(2, B, 2, Optional.of(identifier));
    b.leads(second);
    TestHost.eventually("b is primary", () -> hostB.answers("SELECT pg_is_in_recovery()", "f"));
    hostA.execute("INSERT INTO t SELECT n, 'lost' FROM generate_series(1, 1000) n");
    hostB.execute("DELETE FROM t WHERE n > 10");
    a.hears(new LeaseView.Theirs(B, second));
    a.streams();
    TestHost.eventually("a has b's", () -> hostA.answers("SELECT count(*) FROM t", "10"));
    try (var names = Files.list(hostA.root())) {
      assertThat(names.filter(it -> it.getFileName().toString().startsWith("data.")))
          .as("it was rewound, not copied")
          .isEmpty();
    }
  }
}
