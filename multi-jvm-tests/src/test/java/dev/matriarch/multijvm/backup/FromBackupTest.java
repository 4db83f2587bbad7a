package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One agent, whose host is replaced. It gets the {@code bootstrap} section that {@code init}
 * writes.
 */
@Tag("restore")
class FromBackupTest {
  private static final Pattern BOOTSTRAP = Pattern.compile("(?ms)^bootstrap:.*?(?=^\\w|\\z)");
  private static final String GONE = "--original-is-gone";

  private TestCluster cluster;
  private JvmNode node;
  private Path repository;
  private Path included;
  private String path;
  private int hosts;

  @AfterEach
  void end() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.45", "newest"})
  void aClusterAndACopyReturnWithTheLastConfiguration(String version) throws IOException {
    start(version, 15, true);
    var key = "--backup-key-file=" + included.resolve("backup-key.conf");
    node.execute(
        "CREATE SUBSCRIPTION orders CONNECTION 'host=/missing' PUBLICATION p WITH (connect ="
            + " false)");
    node.execute("ALTER SUBSCRIPTION orders ENABLE");
    var early = insert(1);
    insert(2);
    var stored = repository.resolve("archive/main/15-1/00000001.matriarch");
    await("the stored configuration", () -> Files.exists(stored));
    var size = stored.toFile().length();
    node.operate(
        "edit-config", "--force", "-p", "maintenance_work_mem=17MB", "-s", "backup.retention=5");
    await("the changed configuration", () -> stored.toFile().length() > size);
    assertThat(stored).content(StandardCharsets.ISO_8859_1).startsWith("Salted__");
    node.crash();

    var other =
        Files.writeString(cluster.folder().resolve("other"), "repo1-cipher-pass=" + "x".repeat(64));
    refused("is encrypted", "main");
    refused("does not match", "main", "--backup-key-file=" + other);
    refused("--stanza: main", "mian", key);
    refused("The oldest backup ended", "main", key, "--to=2020-01-01 00:00+00");
    refused(GONE, "main", key);

    assertThat(init("main", key, GONE)).contains("will replace main", "last in force");
    recover("1", "2");
    assertThat(node.query("SHOW maintenance_work_mem")).containsExactly("17MB");
    assertThat(node.operate("show-config")).contains("retention: 5");
    assertThat(node.query("SELECT subname FROM pg_subscription WHERE subenabled")).hasSize(1);
    insert(3);
    assertThat(node.operate("backup")).contains("Success");

    replaceHost();
    awaitListed("after this member's folder was made");

    var before = files();
    assertThat(init("staging", "--stanza=main", key, "--to=" + early)).contains("a copy of main");
    recover("1");
    assertThat(node.query("SHOW archive_mode")).containsExactly("off");
    assertThat(
            node.query(
                "SELECT subname FROM pg_subscription WHERE NOT subenabled AND subslotname IS NULL"))
        .hasSize(1);
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void theRecoveredDataHasItsWalInTheConfiguredDirectory() throws IOException {
    start("2.45", 15, false);
    insert(1);
    node.crash();
    var wal = cluster.directory("disk").resolve("pg_wal");
    node.edit("\npostgresql:\n", "\npostgresql:\n  wal_dir: %s\n".formatted(wal));

    init("main", GONE);
    recover("1");

    assertThat(node.dataDir().resolve("pg_wal").toRealPath()).isEqualTo(wal);
  }

  @Test
  void anOlderRepositoryWithAHoleIsRecoveredAsFarAsItGoes() throws IOException {
    start("2.45", 15, false);
    insert(1);
    var hole =
        node.query(
                "INSERT INTO t VALUES (2) RETURNING pg_walfile_name(pg_current_wal_insert_lsn())")
            .getFirst();
    insert(3);
    insert(4);

    replaceHost();
    awaitListed("matriarch init --from-backup");
    assertThat(node.dataDir().resolve("PG_VERSION")).doesNotExist();
    files().keySet().stream()
        .filter(it -> it.toString().matches(".*(\\.matriarch|" + hole + "-.*)"))
        .forEach(UncheckedFiles::delete);

    refused(hole + " is missing", "main", GONE);
    assertThat(init("main", GONE, "--stop-at-hole"))
        .contains("has no usable dynamic configuration");
    recover("1");
    awaitListed(hole + " on is lost");
    assertThat(node.query("SHOW max_connections")).containsExactly("123");

    // No commit follows this time, and the abandoned timeline still has later segments.
    var time = insert(5);
    node.crash();
    Files.writeString(repository.resolve("archive/main/15-1/00000009.matriarch"), "{");
    init("main", GONE, "--to=" + time);
    recover("1", "5");
  }

  @Test
  void aCopyHasTheDataFromBeforeAMajorUpgradeAlsoAfterAnInterruptedRestore() throws IOException {
    start("newest", 13, false);
    var early = insert(1);
    insert(2);
    node.operate("upgrade", "--to", "15", "--keep", "none", "--force");
    node.operate("backup");
    insert(3);
    node.crash();
    assertThat(init("main", GONE)).contains("PostgreSQL 15");
    UncheckedFiles.delete(folders());

    assertThat(init("staging", "--stanza=main", "--to=" + early)).contains("PostgreSQL 13");
    // The replay blocks on this file.
    var segment =
        files().keySet().stream()
            .filter(it -> it.toString().matches(".*/13-1/.*0003-.*"))
            .findFirst()
            .orElseThrow();
    var kept = Files.move(segment, repository.resolve("kept"));
    cluster.asPostgres("mkfifo", segment.toString()).require();
    install();
    await("the replay", () -> Files.exists(node.dataDir().resolve("postmaster.pid")));
    node.killAgent();
    Files.move(kept, segment, StandardCopyOption.REPLACE_EXISTING);
    node.start();

    assertThat(cluster.awaitHealthy().query("TABLE t")).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource({"2.45,13", "newest,15"})
  void objectsDroppedByTheFirstTransactionAfterTheTargetAreRestored(String version, int major)
      throws IOException {
    start(version, major, false);
    node.execute("CREATE DATABASE shop");
    node.execute("CREATE TABLESPACE cold LOCATION '%s'".formatted(cluster.directory("cold")));
    var withDatabase = insert(1);
    node.execute("DROP DATABASE shop");
    var withTablespace = insert(2);
    node.execute("DROP TABLESPACE cold");
    insert(3);
    node.crash();

    init("staging", "--stanza=main", "--to=" + withTablespace);
    recover("1", "2");
    node.execute("CREATE TABLE archive (n int) TABLESPACE cold");
    node.crash();
    UncheckedFiles.list(cluster.folder().resolve("cold")).forEach(UncheckedFiles::delete);

    init("staging", "--stanza=main", "--to=" + withDatabase);
    recover("1");
    node.execute("CREATE DATABASE copied TEMPLATE shop");
  }

  @Test
  void aClusterWithEtcdReplacesTheOriginalAndRefusesRestoreAndUpgradeWithAdvice()
      throws IOException {
    start("2.45", 15, false);
    insert(1);
    node.crash();

    assertThat(init("main", GONE, "--etcd=" + cluster.useOwnEtcd()).lines())
        .filteredOn(it -> it.startsWith("warning"))
        .singleElement(STRING)
        .contains("quota");
    recover("1");

    assertThat(node.operate("show-config")).contains("ttl: 5");
    insert(2);
    assertThat(node.operate("backup")).contains("Success");
    assertThatThrownBy(() -> node.operate("restore", "--to", "latest", "--force"))
        .hasMessageContaining("init --from-backup");
    assertThatThrownBy(() -> node.operate("upgrade", "--to", "17", "--force"))
        .hasMessageContaining("leave-etcd");
  }

  private void start(String version, int major, boolean encrypts) {
    PostgresPrograms.of(15);
    cluster =
        TestCluster.onLoopback(
            "from-backup-" + version + "-" + encrypts,
            1,
            TestCluster.quorumMode()
                .with("postgresql.parameters.max_connections", "123")
                .with("ttl", "60"));
    node = cluster.node(1);
    repository = cluster.directory("repository");
    included = cluster.directory("conf.d");
    var program = Unpacked.path("pgbackrest", version);
    path = program.getParent() + ":" + System.getenv("PATH");

    UncheckedFiles.write(
        included.resolve("own.conf"),
        "[global]\n%s\nlog-level-file=off\nlock-path=%s\n"
            .formatted(
                encrypts ? "" : "compress-type=gz\nrepo1-bundle=n", cluster.directory("locks")));
    UncheckedFiles.write(
        included.resolve("backup-key.conf"), "[global]\nrepo1-cipher-pass=" + "k".repeat(64));
    node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
    node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", included.toString());
    node.setEnvironment("PATH", path);
    node.setPrograms(PostgresPrograms.of(major));
    node.edit(it -> it.replaceFirst("(?m)^scope: .*", "scope: main"));
    node.edit(
        "  dcs:\n",
        "  dcs:\n    backup: {stanza: main, repository: %s, encrypt: %s}\n"
            .formatted(repository, encrypts));

    node.start();
    cluster.awaitHealthy().execute("CREATE TABLE t (n int)");
    new Repository(cluster, program).awaitBackup(node);
  }

  /** Archives a new row, and returns a time just after its commit. */
  private String insert(int row) {
    node.execute("INSERT INTO t VALUES (%d)".formatted(row));
    var time = node.query("SELECT clock_timestamp()::text").getFirst();
    var segment = node.query("SELECT pg_walfile_name(pg_switch_wal())");
    await(
        "the archiver",
        () -> node.query("SELECT last_archived_wal FROM pg_stat_archiver").equals(segment));
    return time;
  }

  private Path folders() {
    return cluster.folder().resolve("init" + hosts);
  }

  private String init(String name, String... options) {
    var words =
        new ArrayList<>(
            List.of(
                Distribution.program().toString(),
                "init",
                name,
                "10.0.0.1",
                "--from-backup",
                "--backup=" + repository,
                "--dir=" + folders()));
    words.addAll(List.of(options));
    return new Launch(words).with(Map.of("PATH", path)).require();
  }

  private void refused(String message, String name, String... options) {
    assertThatThrownBy(() -> init(name, options)).hasMessageContaining(message);
    assertThat(folders()).doesNotExist();
  }

  static void useBootstrapSection(Path folders, JvmNode node) throws IOException {
    var written = Files.readString(folders.resolve("node1/matriarch.yml"));
    var section = BOOTSTRAP.matcher(written).results().findFirst().orElseThrow().group();
    node.edit(it -> BOOTSTRAP.matcher(it).replaceFirst(Matcher.quoteReplacement(section)));
  }

  private void install() throws IOException {
    useBootstrapSection(folders(), node);

    replaceHost();
  }

  private void recover(String... rows) throws IOException {
    install();
    assertThat(cluster.awaitHealthy().query("SELECT n FROM t ORDER BY n")).containsExactly(rows);
    awaitListed("of stanza main: last commit at 2");
  }

  private void replaceHost() throws IOException {
    node.crash();
    var lost = cluster.directory("lost" + hosts++);
    for (var directory : List.of(node.dataDir(), node.stateDir())) {
      if (Files.exists(directory)) {
        Files.move(directory, lost.resolve(directory.getFileName()));
      }
    }
    node.start();
  }

  private Map<Path, Long> files() throws IOException {
    try (var files = Files.walk(repository)) {
      return files.collect(Collectors.toMap(it -> it, it -> it.toFile().lastModified()));
    }
  }

  private void awaitListed(String text) {
    await(text, () -> node.rest().self().toString().contains(text));
    assertThat(node.operate("list").replaceAll("\\s+", " ")).contains(text);
  }

  private void await(String what, BooleanSupplier condition) {
    cluster.await(what, TestCluster.TIMEOUT, condition);
  }
}
