package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.FailoverRehearsal;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.UpstreamConnection;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code security.verify_servers} between two real servers. */
@Tag("postgres")
class VerifiedServersTest {
  private static final DynamicSettings OFF = dynamic(false);
  private static final DynamicSettings ON = dynamic(true);

  private static DynamicSettings dynamic(boolean verifies) {
    return DynamicSettingsReader.read(
            Map.of(
                "security",
                Map.of("verify_servers", verifies),
                "postgresql",
                Map.of("use_slots", false, "parameters", Map.of("ssl", "on"))))
        .settings();
  }

  @Test
  void aStandbyUsesOnlyAServerThatItCanVerifyAndKeepsItsStreamUntilThen() throws Exception {
    try (var a = new TestHost("a");
        var b = new TestHost("b")) {
      startWithTls(a);
      var upstream = new Upstream(a.name(), a.endpoint(), RestoreLimit.NONE, true);
      var wrong = withOptions(b, "sslrootcert: %s/other.crt".formatted(a.dataDir()));
      var right = withOptions(b, "sslrootcert: %s/server.crt".formatted(a.dataDir()));

      assertThat(copy(wrong, ON, upstream).toString()).contains("certificate verify failed");
      StepFailure.unless(copy(b.postgres, OFF, upstream));
      awaitStream(b, "sslmode=prefer");
      var stream = InstanceStatus.UpstreamSetting.of(b.query("SHOW primary_conninfo"));

      assertThat(rehearse(right, a)).isEmpty();
      assertThat(rehearse(wrong, a).orElseThrow()).contains("could not verify");
      var badKey =
          withOptions(b, "sslcert: %1$s/server.crt, sslkey: %1$s/other.key".formatted(a.dataDir()));
      assertThat(rehearse(badKey, a).orElseThrow()).contains("other.key", "does not match");

      assertThat(apply(wrong, stream).toString()).contains("could not verify");
      assertThat(b.dataDir().resolve("postgresql.conf")).content().doesNotContain("verify-full");
      StepFailure.unless(apply(right, stream));
      awaitStream(b, "sslmode=verify-full");

      StepFailure.unless(right.configureFenced(ON));
      assertThat(apply(right, stream)).isInstanceOf(Outcome.Failed.class);
      assertThat(b.dataDir().resolve("postgresql.conf"))
          .content()
          .contains("primary_conninfo = ''\n");
    }
  }

  private static void startWithTls(TestHost host) throws Exception {
    StepFailure.unless(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    TestInstance.run(
        PgFixture.OS_USER,
        "sh",
        "-c",
        "cd \"$0\" && for n in server other; do openssl req -x509 -newkey ec -pkeyopt"
            + " ec_paramgen_curve:P-256 -nodes -subj /CN=127.0.0.1 -keyout $n.key -out $n.crt;"
            + " done",
        host.dataDir().toString());
    StepFailure.unless(host.postgres.configure(OFF, RestoreLimit.NONE));
    TestHost.eventually("TLS", () -> !ServedCertificates.of(host.endpoint()).isEmpty());
  }

  private static PostgresHost withOptions(TestHost host, String options) throws IOException {
    var text =
        Files.readString(host.root().resolve("agent.yml"))
            .replace("username: repl,", "username: repl, " + options + ",");
    var settings = ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings();
    return new PostgresHost(() -> settings, host.postgres.resources());
  }

  private static Outcome copy(PostgresHost host, DynamicSettings dynamic, Upstream from) {
    return new Rebuild(host, _ -> {})
        .copy(
            dynamic,
            List.of(new ReplicaMethod.Copy()),
            List.of(from),
            () -> Optional.of(from.node()),
            () -> true,
            _ -> {});
  }

  private static Optional<String> rehearse(PostgresHost host, TestHost other) {
    return new FailoverRehearsal(
            host,
            new FenceWork(host, _ -> {})::fenceWith,
            ON,
            Map.of(other.name(), other.endpoint()))
        .run()
        .replicationFailure();
  }

  private static Outcome apply(PostgresHost host, InstanceStatus.UpstreamSetting stream) {
    return new UpstreamConnection(host)
        .applyTls(stream, EffectiveLogins.of(host.agent(), ON).replication());
  }

  private static void awaitStream(TestHost standby, String option) throws Exception {
    var query =
        "SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming' AND conninfo ~ '%s'"
            .formatted(option);
    TestHost.eventually(option, () -> standby.answers(query, "1"));
  }
}
