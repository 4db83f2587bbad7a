package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.StaleLockFiles;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.StandbyNames;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A primary that returns after a power loss, on a host where something is in its way. */
@Tag("postgres")
class ObstructedRecoveryTest {
  private final TestHost host;
  private final Rebuild rebuild;
  private final Path lockFile;
  private final Path socket;
  private final Path socketLockFile;

  ObstructedRecoveryTest() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    var sockets = Files.createDirectory(root.resolve("run"));
    Files.setPosixFilePermissions(sockets, PosixFilePermissions.fromString("rwxrwxrwx"));
    host = new TestHost("a", root);
    rebuild = new Rebuild(host.postgres, _ -> {});
    lockFile = host.dataDir().resolve("postmaster.pid");
    socket = sockets.resolve(".s.PGSQL." + host.endpoint().port());
    socketLockFile = Path.of(socket + ".lock");
    PgFixture.assertDone(host.postgres.initialise(host.dynamic(), this::deadline, _ -> {}));
    host.execute("ALTER SYSTEM SET unix_socket_directories = '%s'".formatted(sockets));
    PgFixture.assertDone(host.postgres.stop(false));
    PgFixture.assertDone(startPrimary());
    host.execute("CREATE TABLE kept AS SELECT 42 AS n");
  }

  @AfterEach
  void close() throws Exception {
    host.close();
  }

  @Test
  void anEmptyLockFileIsRemovedOnlyIfNoProcessMayUseIt() throws Exception {
    var content = Files.readAllBytes(lockFile);
    Files.write(lockFile, new byte[0]);
    Files.write(socketLockFile, new byte[0]);
    assertThat(StaleLockFiles.prepareStart(host.dataDir())).isEmpty();
    StaleLockFiles.prepareSocket(socket);
    assertThat(lockFile).as("the file of a running server").exists();
    assertThat(socketLockFile).as("the file of a running server").exists();
    Files.write(lockFile, content);

    PgFixture.assertDone(host.postgres.stop(true));
    Files.write(lockFile, new byte[0]);
    Files.write(socketLockFile, new byte[0]);
    var visitor = new ProcessBuilder("cat").directory(host.dataDir().toFile()).start();
    try {
      assertNotAttempted(recover(rebuild::recoverCrash), "process " + visitor.pid());
      assertThat(lockFile).exists();
    } finally {
      visitor.destroyForcibly().waitFor();
    }

    TestHost.eventually(
        "crash recovery succeeds",
        () -> recover(rebuild::recoverCrash).outcome() instanceof Outcome.Done);
    Files.write(lockFile, new byte[90]);
    PgFixture.assertDone(startPrimary());
    assertThat(host.query("SELECT n FROM kept")).isEqualTo("42");
  }

  @Test
  void onlyAFailureOnTheDataCountsAsAFailedRecovery() throws Exception {
    PgFixture.assertDone(host.postgres.stop(true));
    Files.writeString(lockFile, "no number");
    assertNotAttempted(recover(rebuild::recoverCrash), "could not parse");
    Files.delete(lockFile);

    try (var _ = new ServerSocket(host.endpoint().port(), 1, InetAddress.getLoopbackAddress())) {
      assertNotAttempted(
          recover(() -> host.postgres.startStandby(host.dynamic(), Optional.empty(), _ -> {})),
          "sockets");
    }

    try (var files = Files.newDirectoryStream(host.dataDir().resolve("pg_wal"), "0*")) {
      for (var file : files) {
        Files.delete(file);
      }
    }
    var result = recover(rebuild::recoverCrash);
    assertThat(result.outcome().toString()).contains("checkpoint record");
    assertThat(result.learned()).isEqualTo(new Learned.Nothing());
  }

  private static void assertNotAttempted(OperationResult result, String reason) {
    assertThat(result.outcome())
        .isInstanceOfSatisfying(
            Outcome.Failed.class, it -> assertThat(it.reason()).contains(reason));
    assertThat(result.learned()).isEqualTo(new Learned.NotAttempted());
  }

  private OperationResult recover(Supplier<Outcome> work) {
    return rebuild.recovering(() -> OperationResult.of(Operation.CRASH_RECOVERY, work.get()));
  }

  private Outcome startPrimary() {
    return host.postgres.startPrimary(host.dynamic(), StandbyNames.NONE, this::deadline, _ -> {});
  }

  private long deadline() {
    return HostClock.bootMillis() + 600_000;
  }
}
