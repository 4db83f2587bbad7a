package dev.matriarch.actors;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static dev.matriarch.postgres.TestHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.StartCheck;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The agents' access to a real PostgreSQL cannot be configured away, and corrections arrive. */
@Tag("postgres")
class AccessTest {
  private static final String REJECT_ALL =
      "local all,replication all reject\nhost all,replication all all reject";

  private TestHost host;

  @BeforeEach
  void start() throws Exception {
    host = new TestHost("a");
    assertDone(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
  }

  @AfterEach
  void close() throws Exception {
    host.close();
  }

  private static Map<String, Object> config(Map<String, Object> parameters, String... hba) {
    return Map.of("postgresql", Map.of("parameters", parameters, "pg_hba", List.of(hba)));
  }

  private static DynamicSettings dynamic(Map<String, Object> parameters, String... hba) {
    return DynamicSettingsReader.read(config(parameters, hba)).settings();
  }

  /** Returns once the server has reloaded: it reads {@code pg_hba.conf} in the same step. */
  private void configure(Map<String, Object> parameters, String... hba) throws Exception {
    var loaded = "SELECT pg_conf_load_time()";
    var before = asAgent(loaded);
    assertDone(host.postgres.configure(dynamic(parameters, hba), RestoreLimit.NONE));
    eventually("a reload", () -> !asAgent(loaded).equals(before));
  }

  private String asAgent(String sql) throws SQLException {
    try (var connection = host.postgres.local().open("test", TestHost.PATIENCE);
        var statement = connection.createStatement();
        var row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  private void assertAllLoginsWork() throws SQLException {
    var settings = host.settings();
    for (var server :
        List.of(
            PgConnection.localReplication(settings),
            PgConnection.to(host.endpoint(), settings.replication()))) {
      assertThat(new ReplicationProtocol(server).identifySystem().position().timeline()).isOne();
    }
    PgConnection.to(host.endpoint(), settings.superuser())
        .open("rewind", TestHost.PATIENCE)
        .close();
  }

  private Path hba() {
    return host.dataDir().resolve("pg_hba.conf");
  }

  @Test
  void theAgentsCanLogInWithAnyPgHbaAndNothingElseIsGranted() throws Exception {
    for (var lines : List.of(REJECT_ALL, "host app app 192.0.2.0/24 scram-sha-256")) {
      configure(Map.of(), lines.split("\n", -1));
      assertAllLoginsWork();
      assertThatThrownBy(() ->
              PgConnection.to(host.endpoint(), host.settings().replication())
                  .open("test", TestHost.PATIENCE))
          .hasMessageContaining("pg_hba.conf");
    }

    var onlyTls = "hostssl app app all scram-sha-256";
    assertThat(new StartCheck(host.postgres).lockouts(host.dynamic(), dynamic(Map.of(), onlyTls)))
        .anyMatch(it -> it.startsWith("postgresql.pg_hba: ") && it.contains("ssl to on"));
    assertThat(
            new StartCheck(host.postgres)
                .lockouts(dynamic(Map.of(), onlyTls), dynamic(Map.of(), onlyTls)))
        .as("what was wrong before")
        .isEmpty();

    makeServerCertificate();
    var tls = Map.<String, Object>of("ssl", "on");
    assertThat(new StartCheck(host.postgres).lockouts(host.dynamic(), dynamic(tls, onlyTls)))
        .isEmpty();
    configure(tls, onlyTls);
    assertAllLoginsWork();
    assertThat(asAgent("SELECT string_agg(DISTINCT type, ' ') FROM pg_hba_file_rules"))
        .isEqualTo("hostssl");
  }

  @Test
  void aRequestedReloadLoadsARenewedCertificateAlthoughNoSettingHasChanged() throws Exception {
    assertThat(ServedCertificates.of(host.endpoint())).isEmpty();
    makeServerCertificate();
    var tls = Map.<String, Object>of("ssl", "on");
    configure(tls);
    var first = ServedCertificates.of(host.endpoint());
    assertThat(first).hasSize(1);

    makeServerCertificate();
    assertThat(ServedCertificates.of(host.endpoint())).isEqualTo(first);

    configure(tls);
    assertThat(ServedCertificates.of(host.endpoint())).hasSize(1).isNotEqualTo(first);
  }

  private void makeServerCertificate() {
    TestInstance.run(
        PgFixture.OS_USER,
        "sh",
        "-c",
        "cd \"$0\" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
            + " -subj /CN=a -keyout server.key -out server.crt && chmod 600 server.key",
        host.dataDir().toString());
  }

  @Test
  void correctionsArriveWithoutALeaderAndWhileTheAgentIsLockedOutAndTheFenceStays()
      throws Exception {
    var identifier = host.query("SELECT system_identifier FROM pg_control_system()");
    assertDone(host.postgres.stop(false));
    var kit = TestSystem.create();
    try {
      var agent = new TestAgent(kit, host, new TestAgent.Hub(kit));
      var record = agent.record(1, host.name(), 1, Optional.of(identifier));
      agent.hears(new LeaseView.Vacant(Optional.of(record)));
      agent.decides("running as a standby; the cluster has no leader");
      var postmaster = host.postmaster();

      host.execute(
          "ALTER SYSTEM SET primary_conninfo = 'host=127.0.0.1 port=%d'"
              .formatted(host.endpoint().port()));
      var changed = config(Map.of("work_mem", "9MB", "restore_command", "false"));
      agent.hears(new LeaseView.Vacant(Optional.of(record.withConfig(changed, 5_000))));
      eventually("the new setting", () -> host.answers("SHOW work_mem", "9MB"));
      assertThat(host.query("SHOW restore_command")).isEmpty();
      assertThat(host.query("SHOW primary_conninfo")).isEmpty();

      try (var last = host.connect();
          var statement = last.createStatement()) {
        Files.writeString(hba(), REJECT_ALL);
        assertDone(new PgReload(host.dataDir()).run());
        eventually("the lockout", () -> !host.answers("SELECT 1", "1"));
        statement.execute(
            """
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity
             WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()\
            """);
      }
      agent.decides("PostgreSQL does not respond");
      agent.supervisor.tell(new Supervisor.Task(NodeTask.CONFIGURE));
      agent.decides("running as a standby; the cluster has no leader");

      assertAllLoginsWork();
      assertThat(Files.readString(hba())).endsWith(REJECT_ALL);
      assertThat(host.postmaster()).isEqualTo(postmaster);
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void ownSynchronizedSlotsYieldOnlyIfTheirManagementIsAskedFor() throws Exception {
    var version = TestPrograms.BINARIES.version();
    assumeTrue(version.traits().awaitsMissingSlots(version.minor()), "needs the parameter");
    var config =
        new HashMap<>(
            config(Map.of("synchronized_standby_slots", "mine"), REJECT_ALL.split("\n", -1)));
    config.put("synchronous_mode", "quorum");

    for (var expected : List.of("mine", "")) {
      assertDone(
          host.postgres.configure(
              DynamicSettingsReader.read(config).settings(), RestoreLimit.NONE));
      eventually(
          "'%s'".formatted(expected),
          () -> asAgent("SHOW synchronized_standby_slots").equals(expected));
      config.put("manage_synchronized_standby_slots", true);
    }
  }
}
