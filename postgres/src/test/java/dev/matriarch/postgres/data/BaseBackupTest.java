package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.BIN;
import static dev.matriarch.postgres.PgFixture.OS_USER;
import static dev.matriarch.postgres.PgFixture.PATIENCE;
import static dev.matriarch.postgres.PgFixture.REPLICATION;
import static dev.matriarch.postgres.PgFixture.watch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("postgres")
class BaseBackupTest {
  private static PgFixture fixture;
  private static Node primary;

  @BeforeAll
  static void open() throws Exception {
    fixture = new PgFixture();
    primary = fixture.primary("a");
    primary.execute("SELECT pg_create_physical_replication_slot('copy', true)");
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  @Tag("server")
  @Test
  void copyThroughASlotStartsAsAStandbyOfTheSource() throws Exception {
    var node = fixture.node("copied");
    var before = primary.query(restartLsn());
    primary.execute("SELECT pg_switch_wal()");
    PgFixture.assertDone(new IncarnationFile(primary.dataDir(), new NodeId("a")).write(7));
    PgFixture.assertDone(
        backup(node, Map.of("progress", "", "label", "of a member"))
            .from(source(Optional.of("copy")), watch(primary.endpoint())));
    assertThat(primary.query(restartLsn())).isNotEqualTo(before);
    assertThat(node.dataDir().resolve(IncarnationFile.NAME)).isEmptyFile();
    assertThat(node.dataDir().resolve("backup_label")).content().contains("of a member");
    assertThat(node.mark().isSet()).isTrue();
    assertThat(FileOwner.like(node.dataDir())).isEqualTo(FileOwner.like(primary.dataDir()));
    node.configure();
    node.follow(primary);
    node.start();
    PgFixture.awaitStreaming(node, primary);
  }

  /** A base backup can start at any time, and would fail on a file that is still owned by root. */
  @Test
  void fileThatIsStillBeingWrittenIsLeftOut() throws Exception {
    var node = fixture.node("beside");
    var unfinished = primary.dataDir().resolve(AtomicWriter.UNFINISHED + "conf");
    Files.createFile(
        unfinished,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("---------")));
    try {
      PgFixture.assertDone(
          backup(node, Map.of()).from(source(Optional.empty()), watch(primary.endpoint())));
    } finally {
      Files.delete(unfinished);
    }
    assertThat(node.dataDir().resolve(unfinished.getFileName())).doesNotExist();
  }

  @Test
  void cancelledCopyIsRemoved() throws Exception {
    var node = fixture.node("cancelled");
    var outcome = new CompletableFuture<Outcome>();
    var copying =
        Thread.ofVirtual()
            .start(() ->
                outcome.complete(
                    backup(node, Map.of("max-rate", "64k"))
                        .from(source(Optional.empty()), watch(primary.endpoint()))));
    PgFixture.eventually(() -> Files.exists(node.dataDir().resolve("backup_label")));
    assertThat(node.mark().isSet()).isTrue();
    copying.interrupt();
    assertThat(outcome.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(Outcome.Failed.class);
    assertThat(node.dataDir()).doesNotExist();
    assertThat(node.mark().isSet()).isFalse();
  }

  /** The source sends nothing, but its kernel still acknowledges TCP packets. */
  @Test
  void cloneFromAFrozenSourceIsAborted() throws Exception {
    var node = fixture.node("frozen");
    var frozen = new AtomicBoolean();
    var watch =
        new SourceWatch(
            "copy of a",
            primary.endpoint(),
            silence ->
                Optional.of("silent")
                    .filter(_ -> frozen.get() && silence.compareTo(Duration.ofSeconds(1)) > 0),
            _ -> {});
    var outcome =
        CompletableFuture.supplyAsync(
            () -> backup(node, Map.of("max-rate", "64k")).from(source(Optional.empty()), watch));
    PgFixture.eventually(() -> watch.progress().state().contains("% of "));
    assertThat(SourceWatch.answers(primary.endpoint(), PATIENCE)).isTrue();
    primary.signalAll(PosixCalls.SIGSTOP);
    try {
      assertThat(SourceWatch.answers(primary.endpoint(), Duration.ofMillis(100))).isFalse();
      frozen.set(true);
      assertThat(outcome.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOfSatisfying(
              Outcome.Failed.class, it -> assertThat(it.reason()).contains("silent"));
    } finally {
      primary.signalAll(PosixCalls.SIGCONT);
    }
    assertThat(node.dataDir()).doesNotExist();
    assertThat(node.mark().isSet()).isFalse();
  }

  @Test
  void sourceThatIsDownLeavesAnEmptyDirectoryEmpty() throws Exception {
    var node = fixture.node("down");
    PgFixture.own(Files.createDirectory(node.dataDir()));
    var nobody = new Endpoint("127.0.0.1", FreePorts.next());
    var source = new BaseBackup.Source(nobody, REPLICATION, "down", Optional.empty());
    assertThat(backup(node, Map.of()).from(source, watch(nobody)))
        .isInstanceOfSatisfying(
            Outcome.Failed.class, it -> assertThat(it.reason()).contains("refused"));
    assertThat(node.dataDir()).isEmptyDirectory();
  }

  @Test
  void directoryWithDataIsLeftAlone() throws Exception {
    var node = fixture.node("full");
    Files.createDirectory(node.dataDir());
    var kept = Files.writeString(node.dataDir().resolve("kept"), "data");
    assertThat(backup(node, Map.of()).from(source(Optional.empty()), watch(primary.endpoint())))
        .isInstanceOf(Outcome.Failed.class);
    assertThat(kept).hasContent("data");
    assertThat(node.mark().isSet()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"pgdata", "pgd", "format", "wal-method", "gzip", "host", "password", "D x"})
  void optionThatTheAgentSetsItselfIsRefused(String option) throws Exception {
    var node = fixture.node("refused-" + option.replace(' ', '-'));
    assertThat(
            backup(node, Map.of(option, "x"))
                .from(source(Optional.empty()), watch(primary.endpoint())))
        .isInstanceOfSatisfying(
            Outcome.Failed.class, it -> assertThat(it.reason()).contains("postgresql.basebackup"));
    assertThat(node.dataDir()).doesNotExist();
  }

  @Test
  void compressionOnTheClientIsRefused() throws Exception {
    var node = fixture.node("compressed");
    assertThat(
            backup(node, Map.of("compress", "gzip:9"))
                .from(source(Optional.empty()), watch(primary.endpoint())))
        .isInstanceOf(Outcome.Failed.class);
  }

  private static String restartLsn() {
    return "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'copy'";
  }

  @Test
  void everyTablespaceMappingApplies() throws Exception {
    try (var own = new PgFixture()) {
      var from = own.primary("from");
      var to = own.node("to");
      var mappings = new ArrayList<String>();
      for (var name : List.of("one", "two")) {
        var location = Files.createDirectory(from.home().resolve(name));
        PgFixture.own(location);
        from.execute("CREATE TABLESPACE %s LOCATION '%s'".formatted(name, location));
        mappings.add(location + "=" + to.home().resolve(name));
      }
      var source = new BaseBackup.Source(from.endpoint(), REPLICATION, "to", Optional.empty());

      PgFixture.assertDone(
          backupWith(to, Map.of("tablespace-mapping", mappings))
              .from(source, watch(from.endpoint())));

      assertThat(LinkedDirectory.of(to.dataDir()).stream().map(LinkedDirectory::target).toList())
          .containsOnly(to.home().resolve("one"), to.home().resolve("two"));
    }
  }

  private static BaseBackup.Source source(Optional<String> slot) {
    return new BaseBackup.Source(primary.endpoint(), REPLICATION, "copier", slot);
  }

  private static BaseBackup backup(Node node, Map<String, String> options) {
    var lists = new TreeMap<String, List<String>>();
    options.forEach((name, value) -> lists.put(name, List.of(value)));
    return backupWith(node, lists);
  }

  private static BaseBackup backupWith(Node node, Map<String, List<String>> options) {
    return new BaseBackup(
        BIN,
        TestPrograms.TRAITS,
        OS_USER,
        node.dataDir(),
        node.home(),
        node.mark(),
        new TreeMap<>(options));
  }
}
