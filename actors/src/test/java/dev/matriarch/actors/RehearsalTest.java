package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.actors.upkeep.JobReport;
import dev.matriarch.actors.upkeep.RehearsalWatch;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.FailoverRehearsal;
import dev.matriarch.postgres.HostResources;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Rehearsal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The failover rehearsal on a real standby, {@code b}, that streams from {@code a}, as {@code c}
 * does.
 */
@Tag("postgres")
class RehearsalTest {
  private static final NodeId A = new NodeId("a");

  private static ActorTestKit kit;
  private static TestHost hostA;
  private static TestHost hostB;
  private static TestHost hostC;
  private static TestAgent a;
  private static TestAgent b;
  private static ClusterRecord record;
  private static Path prePromote;

  @BeforeAll
  static void start() throws Exception {
    kit = TestSystem.create();
    var hub = new TestAgent.Hub(kit);
    hostA = new TestHost("a");
    var root = TestPlace.directory("matriarch-actors");
    prePromote = script(root.resolve("pre-promote"), "exit 1");
    hostB = new TestHost("b", root, "", "  pre_promote: %s%n".formatted(prePromote));
    a = new TestAgent(kit, hostA, hub);
    a.hears(new LeaseView.Vacant(Optional.empty()));
    a.decides("the data directory is empty; unless a member has data");
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = a.systemIdentifier();
    record = a.record(1, A, 1, Optional.of(identifier));
    a.leads(record);
    a.isReady();
    // First, because a standby that appears later makes b rehearse again during the tests.
    hostC = new TestHost("c");
    var c = new TestAgent(kit, hostC, hub);
    c.hears(new LeaseView.Theirs(A, record));
    c.streams();
    b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, record));
    b.streams();
    TestHost.eventually("b has rehearsed", () -> reported().equals(Rehearsal.PASSED));
  }

  @AfterAll
  static void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
    hostC.close();
  }

  private static Path script(Path file, String command) throws Exception {
    Files.writeString(file, "#!/bin/sh\n" + command + "\n");
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /** As the leader sees it. */
  private static Rehearsal reported() {
    return a.view()
        .statusIfReachable(hostB.name())
        .flatMap(it -> it.rehearsal())
        .orElse(Rehearsal.PENDING);
  }

  private static Rehearsal rehearse() {
    return rehearse(hostB.postgres);
  }

  private static Rehearsal rehearse(PostgresHost host) {
    return new FailoverRehearsal(host, fences(host), hostB.dynamic(), Map.of()).run();
  }

  private static Function<Tools, StandbyFence> fences(PostgresHost host) {
    var dynamic = hostB.dynamic();
    return it ->
        new StandbyFence(host.fencePlace(it), () -> host.fencedStart(it, dynamic), _ -> {});
  }

  private static void replicate(String sql) throws Exception {
    hostA.execute(sql);
    var replayed =
        "SELECT pg_last_wal_replay_lsn() >= '%s'"
            .formatted(hostA.query("SELECT pg_current_wal_lsn()"));
    TestHost.eventually("b has replayed " + sql, () -> hostB.answers(replayed, "t"));
  }

  @Test
  void aRehearsalPassesAndChangesNothing() throws Exception {
    var state =
        "SELECT concat_ws(' ', pg_is_in_recovery(), pg_conf_load_time(),"
            + " pg_postmaster_start_time(), (SELECT pid FROM pg_stat_wal_receiver))";
    var before = hostB.query(state);
    assertThat(rehearse()).isEqualTo(Rehearsal.PASSED);
    assertThat(hostB.query(state)).isEqualTo(before);
    assertThat(hostB.dataDir()).isDirectoryNotContaining("regex:.*/(promote|.*rehearsal)");
  }

  @Test
  void aBrokenReplicationLoginIsReportedAfterAConfigurationChangeAndClearedOnceRepaired()
      throws Exception {
    replicate("ALTER ROLE repl NOLOGIN");
    var config = new HashMap<>(record.config());
    config.put("maximum_lag_on_failover", 4096);
    b.hears(new LeaseView.Theirs(A, record.withConfig(config, record.ttlMs())));
    TestHost.eventually("the failure is reported", () -> reported().failure().isPresent());
    assertThat(reported().failure().orElseThrow())
        .startsWith("cannot replicate after a failover: c refuses its replication login: ")
        .endsWith("FATAL: role \"repl\" is not permitted to log in");

    replicate("ALTER ROLE repl LOGIN");
    TestHost.eventually("the failure is cleared", () -> reported().equals(Rehearsal.PASSED));
  }

  @Test
  void aRehearsalThatIsDueWaitsForTheEndOfASwitchover() throws Exception {
    var node = TestSystem.node(hostB.name(), Set.of(A, hostB.name(), hostC.name()), Map.of());
    node.see(Samples.standby());
    var moves = new EarlyFollowers(hostC.name(), Set.of(hostB.name()));
    node.members(new StatusBuilder(A).earlyFollowers(Optional.of(moves)).build());
    var reports = new LinkedBlockingQueue<JobReport>();
    var watch = new RehearsalWatch(hostB.postgres, reports::add, fences(hostB.postgres));
    watch.look(node.state, node.now);
    watch.look(node.state, node.now.plusSeconds(1));
    // The watch never gets a report here, so a rehearsal that had begun would count as hung.
    var later = node.now.plusMinutes(1);
    assertThat(watch.look(node.state, later)).isEqualTo(Rehearsal.PENDING);

    node.members(Statuses.of(A));
    watch.look(node.state, later);
    assertThat(reports.poll(1, TimeUnit.MINUTES)).isInstanceOf(JobReport.Rehearsed.class);
  }

  @Test
  void aWrongSuperuserPasswordPreventsAFenceAndAPromotion() throws Exception {
    var text = Files.readString(hostB.root().resolve("agent.yml")).replace("super:", "wrong:");
    var file = Files.writeString(hostB.root().resolve("wrong.yml"), text);
    var wrong = ((SettingsResult.Loaded) SettingsLoader.load(file)).settings();
    var host = new PostgresHost(() -> wrong, hostB.postgres.resources());
    assertThat(rehearse(host).failure().orElseThrow())
        .startsWith("cannot be fenced or promoted: ")
        .endsWith("password authentication failed for user \"postgres\"");
  }

  @Test
  void aConfigurationThatPostgresRejectsPreventsAFence() throws Exception {
    assertThat(fenceFailureWith("postgresql.base.conf", "wrok_mem = 1MB"))
        .contains("unrecognized configuration parameter \"wrok_mem\"");
  }

  @Test
  void aMissingPasswordFileIsWrittenAgain() throws Exception {
    var file = hostB.settings().pgpass();
    var before = Files.readString(file);
    Files.delete(file);

    var _ = rehearse();

    assertThat(file).hasContent(before);
  }

  @Test
  void aConfigurationErrorThatPreventsARestartFailsTheFenceRehearsal() throws Exception {
    assertThat(fenceFailureWith("postgresql.auto.conf", "shared_preload_libraries = gone"))
        .contains("gone");
    assertThat(fenceFailureWith("pg_hba.conf", "nonsense")).contains("pg_hba.conf");
  }

  @Test
  void aQuotedSecretIsLeftOutOfTheFailure() throws Exception {
    assertThat(fenceFailureWith("postgresql.base.conf", "primary_conninfo = x hunter2"))
        .contains("syntax error")
        .doesNotContain("hunter2");
    assertThat(fenceFailureWith("pg_hba.conf", "host all all ::1/128 ldap ldapbindpasswd:hunter2"))
        .contains("pg_hba.conf")
        .doesNotContain("hunter2");
  }

  private static String fenceFailureWith(String name, String line) throws Exception {
    var file = hostB.dataDir().resolve(name);
    var before = Files.readAllBytes(file);
    Files.writeString(file, line + "\n", StandardOpenOption.APPEND);
    try {
      return rehearse().fenceFailure().orElseThrow();
    } finally {
      Files.write(file, before);
    }
  }

  @Test
  void aGuardianThatDoesNotRunPreventsAFence() throws Exception {
    var broken = script(hostB.root().resolve("guardian"), "echo no bash >&2; exit 127");
    var host = new PostgresHost(() -> hostB.agent, HostResources.of(() -> hostB.agent, broken));
    assertThat(rehearse(host).fenceFailure().orElseThrow())
        .endsWith("exited with status 127: no bash");
  }

  @Test
  void aPrePromoteScriptThatCannotRunPreventsAPromotion() throws Exception {
    Files.setPosixFilePermissions(prePromote, PosixFilePermissions.fromString("rw-r--r--"));
    try {
      assertThat(rehearse().failure().orElseThrow())
          .startsWith("cannot be promoted: the pre_promote script " + prePromote);
    } finally {
      script(prePromote, "exit 1");
    }
  }

  @Test
  void aDirectoryThatCannotBeWrittenPreventsAPromotion() throws Exception {
    // Permissions do not stop root; a directory in the place of the file does.
    var obstacle = hostB.dataDir().resolve("pg_wal/pgsql_tmp.rehearsal/full");
    Files.createDirectories(obstacle);
    try {
      assertThat(rehearse().failure().orElseThrow())
          .startsWith("cannot be promoted: could not write a file in")
          .contains("pg_wal");
    } finally {
      Files.delete(obstacle);
    }
  }

  @Test
  void aConfigurationThatCannotBeWrittenPreventsAPromotionInSynchronousMode() throws Exception {
    var text =
        Files.readString(hostB.root().resolve("agent.yml"))
            .replace(
                "  pre_promote:", "  config_dir: %s/gone%n  pre_promote:".formatted(hostB.root()));
    var file = Files.writeString(hostB.root().resolve("gone.yml"), text);
    var settings = ((SettingsResult.Loaded) SettingsLoader.load(file)).settings();
    var host = new PostgresHost(() -> settings, hostB.postgres.resources());
    for (var isSynchronous : new boolean[] {true, false}) {
      var dynamic =
          DynamicSettingsReader.read(Map.of("synchronous_mode", isSynchronous)).settings();
      assertThat(new FailoverRehearsal(host, fences(host), dynamic, Map.of()).run().failure())
          .get()
          .asString()
          .startsWith(isSynchronous ? "cannot be fenced or promoted: " : "cannot be fenced: ")
          .contains("could not write a file in");
    }
  }

  @Test
  void aRoleWithoutThePrivilegeForPgPromoteIsRefusedByPostgres() throws Exception {
    replicate("CREATE ROLE plain");
    try (var connection = hostB.connect();
        var statement = connection.createStatement()) {
      statement.execute("SET ROLE plain");
      assertThatThrownBy(() -> Promote.rehearse(connection))
          .hasMessageContaining("permission denied for function pg_promote");
      replicate("GRANT EXECUTE ON FUNCTION pg_promote TO plain");
      assertThat(Promote.rehearse(connection)).contains("role \"plain\" is not a superuser");
    }
    assertThat(hostB.dataDir().resolve("promote")).doesNotExist();
    assertThat(hostB.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
  }
}
