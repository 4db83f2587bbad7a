package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** New and rebuilt members with {@code backup.clone_from_repository}, and the real pgBackRest. */
@Tag("archive")
class RepositoryCloneTest {
  private static final String CLONED = "cloning the member instead of restoring a backup: ";
  private static final String FAILED = "could not restore a backup, so the member is cloned: ";

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"2.45", "newest"})
  void aRestoredMemberIsLikeAClone(String version) throws IOException {
    assertThat(RepositoryScenario.run(Scenario.class, folder, version, "restored"))
        .containsSubsequence(
            CLONED,
            "has other tablespaces",
            "resuming the restore",
            CLONED + "a copy of the leader")
        .doesNotContain(FAILED);
  }

  @ParameterizedTest
  @CsvSource({"2.33", "newest"})
  void aBackupFromBeforeAFailoverAndANewPasswordIsRestored(String version) throws IOException {
    assertThat(RepositoryScenario.run(Scenario.class, folder, version, "outdated"))
        .doesNotContain(FAILED, CLONED);
  }

  @Test
  void aMemberIsClonedAfterTwoPromotionsWithinOneSegment() throws IOException {
    assertThat(RepositoryScenario.run(Scenario.class, folder, "2.45", "two promotions"))
        .containsOnlyOnce(CLONED + "timeline 2 began and ended in one WAL segment");
  }

  @Test
  void aMemberIsClonedIfItsReplayFails() throws IOException {
    assertThat(RepositoryScenario.run(Scenario.class, folder, "2.45", "failing replay"))
        .containsOnlyOnce(FAILED + "PostgreSQL exited");
  }

  @ParameterizedTest
  @CsvSource({
    "hole, " + CLONED + "the archive lacks",
    "'damaged backup', '" + FAILED + "pgbackrest restore exited'",
    "'hanging listing', '" + FAILED + "the backup repository does not respond'",
    "'hanging restore', '" + FAILED + "'",
    "'hanging replay', '" + FAILED + "could not replay the WAL archive'"
  })
  void aMemberIsClonedIfTheRepositoryIsOfNoUse(String fault, String logged) throws IOException {
    assertThat(RepositoryScenario.run(Scenario.class, folder, "2.45", fault))
        .containsOnlyOnce(logged);
  }

  static final class Scenario extends RepositoryScenario {
    Scenario(Path folder) {
      super(folder, ", clone_from_repository: true");
    }

    static void main(String[] arguments) throws Exception {
      ((Logger) LoggerFactory.getLogger("dev.matriarch.actors.operation")).setLevel(Level.INFO);
      new Scenario(Path.of(arguments[0])).play(arguments[1]);
    }

    @Override
    void play(String name, TestAgent a) throws Exception {
      switch (name) {
        case "restored" -> restored(a);
        case "outdated" -> outdated(a);
        case "two promotions" -> twoPromotions(a);
        default -> cloned(name, a);
      }
    }

    private void outdated(TestAgent a) throws Exception {
      try (var session = a.host.connect();
          var statement = session.createStatement()) {
        statement.execute("ALTER ROLE postgres PASSWORD 'former'");
        backUp("former");
        statement.execute("INSERT INTO t VALUES (random()); SELECT pg_switch_wal()");
        statement.execute("ALTER ROLE postgres PASSWORD '%s'".formatted(password(a)));
      }
      var b = follower(host("b"), a, 1);
      awaitRows(b, a);
      write(a);
      awaitRows(b, a);
      stop(a);
      configureFor(b.host);
      b.leads(record(b, 2));
      b.isReady();
      outrun(b);

      var c = follower(host("c"), b, 2);

      awaitRows(c, b);
      assertThat(label(c)).contains("pgBackRest");
    }

    private void twoPromotions(TestAgent a) throws Exception {
      var b = follower(host("b"), a, 1);
      write(a);
      replace(a, b, 2);
      var c = follower(host("c"), b, 2);
      replace(b, c, 3);

      awaitRows(follower(host("a"), c, 3), c);
    }

    private void replace(TestAgent leader, TestAgent next, int timeline) throws Exception {
      awaitRows(next, leader);
      stop(leader);
      configureFor(next.host);
      next.leads(record(next, timeline));
      next.isReady();
    }

    private static String password(TestAgent member) {
      return member.host.settings().superuser().password().orElseThrow();
    }

    private static void backUp(String password) {
      var argv =
          "env PGPASSWORD=%s pgbackrest --stanza=main --type=full backup".formatted(password);
      TestInstance.run(Optional.of("postgres"), argv.split(" ", -1));
    }

    private void restored(TestAgent a) throws Exception {
      var leaders = a.host.dataDir();
      var space = folder.resolve("space");
      a.host.execute("COPY (SELECT) TO PROGRAM 'mkdir %s %s/conf.d'".formatted(space, leaders));
      a.host.execute("CREATE TABLESPACE s LOCATION '%s'".formatted(space));
      a.host.execute("ALTER TABLE t SET TABLESPACE s");
      a.host.execute("COPY (SELECT '# old') TO '%s/conf.d/old.conf'".formatted(leaders));
      var b = follower(relocated("b"), a, 1);
      awaitRows(b, a);
      assertThat(label(b)).contains("pg_basebackup");
      stop(b);

      backUp(password(a));
      Files.delete(leaders.resolve("conf.d/old.conf"));
      a.host.execute("COPY (SELECT '# new') TO '%s/conf.d/new.conf'".formatted(leaders));
      a.host.execute("COPY (SELECT 'renewed') TO '%s/server.key'".formatted(leaders));
      a.host.execute("ALTER SYSTEM SET work_mem = '7MB'");
      outrun(a);

      var c = interrupted(relocated("c"), a);
      awaitRows(c, a);
      var data = c.host.dataDir();
      assertThat(label(c)).contains("pgBackRest");
      assertThat(c.host.query("SHOW work_mem")).isEqualTo("7MB");
      assertThat(data.resolve("conf.d").toFile().list()).containsExactly("new.conf");
      assertThat(data.resolve("server.key")).hasContent("renewed");
      assertThat(data.resolve("pg_wal").toRealPath()).isEqualTo(folder.resolve("c-wal"));
      assertThat(folder.resolve("c-space")).isNotEmptyDirectory();
      assertThat(c.host.root()).isDirectoryNotContaining("glob:**.replaced");

      rebuild(c, NodeTask.REBUILD, a);
      assertThat(label(c)).contains("pgBackRest");
      assertThat(c.host.root()).isDirectoryContaining("glob:**.replaced");
      rebuild(c, NodeTask.REBUILD_FROM_LEADER, a);
      assertThat(label(c)).contains("pg_basebackup");
    }

    private TestHost relocated(String name) throws IOException {
      return host(
          name,
          "  basebackup: [{waldir: %1$s/%2$s-wal}, {tablespace-mapping: %1$s/space=%1$s/%2$s-space}]\n"
              .formatted(folder, name));
    }

    /** The leader changes during the restore, and the agent is restarted. */
    private TestAgent interrupted(TestHost host, TestAgent a) throws Exception {
      block(bundle());
      var first = follower(host, a, 1);
      TestHost.eventually("the restore is shown", () -> restore(first).isPresent());
      TestHost.eventually(
          "it has begun", () -> Files.exists(host.dataDir().resolve("backup.manifest")));
      var other = new NodeId("other");
      first.hears(new LeaseView.Theirs(other, a.record(2, other, 2, identifier)));
      TestHost.eventually("it is canceled", () -> first.view().self().rebuilding().isEmpty());
      kit.stop(first.supervisor);
      Files.move(folder.resolve("blocked"), bundle(), StandardCopyOption.REPLACE_EXISTING);
      return follower(host, a, 1);
    }

    private void rebuild(TestAgent member, NodeTask task, TestAgent a) throws Exception {
      member.streams();
      TestHost.eventually(
          "the repository is closed", () -> member.host.answers("SHOW restore_command", ""));
      var before = member.host.postmaster();
      member.supervisor.tell(new Supervisor.Task(task));
      TestHost.eventually("it runs again", () -> member.host.hasRestartedSince(before));
      awaitRows(member, a);
    }

    private void cloned(String fault, TestAgent a) throws Exception {
      write(a);
      var name = write(a);
      outrun(a);
      var segment = archived(name);
      switch (fault) {
        case "hole" -> Files.delete(segment);
        case "damaged backup" -> Files.writeString(bundle(), "damaged");
        case "hanging listing" -> block(folder.resolve("repo/backup/main/backup.info"));
        case "hanging restore" -> block(bundle());
        case "hanging replay" -> block(segment);
        case "failing replay" -> {
          var space = folder.resolve("space");
          a.host.execute("COPY (SELECT) TO PROGRAM 'mkdir %s'".formatted(space));
          a.host.execute("CREATE TABLESPACE s LOCATION '%s'".formatted(space));
          a.host.execute("DROP TABLESPACE s");
          Files.delete(space);
          write(a);
        }
        default -> throw new IllegalArgumentException(fault);
      }
      var c = follower(host("c"), a, 1);
      if (fault.equals("hanging replay")) {
        TestHost.eventually("it is consistent", () -> c.host.answers("SELECT 1", "1"));
        TestHost.eventually(
            "the replay is shown",
            () -> restore(c).filter(Rebuilding.Restore::replays).isPresent());
        assertThat(c.view().self().state()).isEqualTo(PgState.CREATING_REPLICA);
        assertThat(c.view().self().ready()).isFalse();
      }
      TestHost.eventually("it is cloned", () -> label(c).contains("pg_basebackup"));
      awaitRows(c, a);
      assertThat(c.host.root()).isDirectoryNotContaining("glob:**.replaced");
    }

    private Path bundle() {
      return folder.resolve("repo/backup/main/latest/bundle/1");
    }

    private Path archived(String segment) throws IOException {
      try (var files = Files.walk(folder.resolve("repo/archive"))) {
        return files.filter(it -> it.toString().contains(segment + "-")).findFirst().orElseThrow();
      }
    }

    private static Optional<Rebuilding.Restore> restore(TestAgent member) {
      return member
          .view
          .get()
          .flatMap(it -> it.self().rebuilding())
          .flatMap(it -> it.amount().restore());
    }

    /** Names the program that has made the data; empty until it has started. */
    private static String label(TestAgent member) {
      try {
        return Files.readString(member.host.dataDir().resolve("backup_label.old"));
      } catch (IOException _) {
        return "";
      }
    }
  }
}
