package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.OS_USER;
import static dev.matriarch.postgres.PgFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class LeftoverCleanupTest {
  private PgFixture fixture;
  private Node node;

  @BeforeEach
  void open() throws IOException {
    fixture = new PgFixture();
    node = fixture.node("a");
    Files.createDirectory(node.dataDir());
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void aCloneLeftRunningByAKilledAgentIsTerminated() throws Exception {
    var to = fixture.node("copy");
    var agent = CloningAgent.start(fixture.primary("source"), to);
    try {
      PgFixture.eventually(() -> Files.exists(to.dataDir().resolve("backup_label")));
    } finally {
      agent.destroyForcibly().waitFor();
    }
    assertThat(copying(to)).isNotEmpty();
    assertThat(secrets(to)).hasSize(1);
    removed(to);
    assertThat(copying(to)).isEmpty();
    assertThat(secrets(to)).isEmpty();
    assertThat(to.mark().isOf(RebuildMark.Work.CLONE)).isTrue();
  }

  @Test
  void leftoverProcessesEndWithTheirChildrenAndOtherProcessesKeepRunning() throws Exception {
    var left = new SecretFile(node.home().resolve(SecretFile.PREFIX + UUID.randomUUID()));
    Files.writeString(left.path(), "secret");
    var program = program(left);
    try (var another = SecretFile.of(node.home(), "in use by this agent", OS_USER)) {
      var bystander = program(another);
      try {
        var child = child(program);
        removed(node);
        assertThat(program.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        child.onExit().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertThat(left.path()).doesNotExist();
        assertThat(another.path()).exists();
        assertThat(bystander.isAlive()).isTrue();
      } finally {
        end(bystander);
      }
    } finally {
      end(program);
    }
  }

  @Test
  void onlyUnfinishedFilesAreRemoved() throws Exception {
    var control = node.controlDir();
    var half =
        List.of(
            AtomicWriter.unfinished(node.dataDir().resolve("standby.signal")),
            AtomicWriter.unfinished(node.settings().pgpass()),
            AtomicWriter.unfinished(control.resolve("rebuild")));
    // The guardian may be writing one of its files at this moment.
    var others =
        List.of(
            node.dataDir().resolve("postgresql.conf"),
            node.settings().pgpass(),
            node.home().resolve("secret-of-somebody-else"),
            control.resolve("rebuild"),
            control.resolve("guardian.pid.new"));
    for (var file : half) {
      Files.createFile(file);
    }
    for (var file : others) {
      Files.createFile(file);
    }
    removed(node);
    assertThat(half).noneMatch(Files::exists);
    assertThat(others).allMatch(Files::exists);
  }

  @Test
  void aMissingDataDirectoryIsNoError() throws Exception {
    Files.delete(node.dataDir());
    removed(node);
  }

  private static void removed(Node node) {
    PgFixture.assertDone(
        new LeftoverCleanup(node.home(), node.controlDir(), node.settings()).remove());
  }

  private static List<ProcessId> copying(Node to) {
    return ServerProcesses.all().stream()
        .filter(it ->
            it.commandLine().filter(line -> line.contains("--pgdata=" + to.dataDir())).isPresent())
        .toList();
  }

  private static List<Path> secrets(Node node) throws IOException {
    try (var files = Files.list(node.home())) {
      return files.filter(it -> it.getFileName().toString().startsWith(SecretFile.PREFIX)).toList();
    }
  }

  /** Like pg_basebackup, this process has a child and a password file in its arguments. */
  private static Process program(SecretFile secret) throws IOException {
    var script = "sleep 600 & wait";
    var argv = List.of("sh", "-c", script, "program", "passfile=" + secret.path());
    return new ProcessBuilder(PgCommand.asUser(OS_USER, argv))
        .directory(Path.of("/").toFile())
        .start();
  }

  private static ProcessHandle child(Process program) throws Exception {
    PgFixture.eventually(() -> program.children().findAny().isPresent());
    return program.children().findAny().orElseThrow();
  }

  private static void end(Process program) {
    program.descendants().forEach(ProcessHandle::destroyForcibly);
    program.destroyForcibly();
  }
}
