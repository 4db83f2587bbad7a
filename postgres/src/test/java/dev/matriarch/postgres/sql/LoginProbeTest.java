package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.lifecycle.state.server.Logins;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How the failures of a real server are classified. */
@Tag("postgres")
class LoginProbeTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static PgConnection as(String role, TestInstance instance) {
    return PgConnection.to(
        new Endpoint("127.0.0.1", instance.port), new Credentials(role, Optional.empty()));
  }

  private static Logins attempt(PgConnection server, ProcessId postmaster) {
    return Logins.NONE.answered(new LoginProbe(server, TIMEOUT).attempt(postmaster), Duration.ZERO);
  }

  @Test
  void refusalsAndOverloadAreDistinguishedFromOutages() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.configure("max_connections", "16");
      instance.configure("superuser_reserved_connections", "10");
      var postmaster = instance.primary().postmaster();
      var server = as("postgres", instance);
      try (var admin = instance.connect();
          var sql = admin.createStatement()) {
        sql.execute("CREATE ROLE app LOGIN");
        assertThat(attempt(server, postmaster).accepted())
            .contains(new LoginAnswer.Accepted(Optional.empty(), false, false));
        try (var app = as("app", instance).open("shop", TIMEOUT)) {
          assertThat(Sql.value(app, "SELECT 1")).contains("1");
          assertThat(attempt(server, postmaster).accepted().orElseThrow().lastQuery()).isPresent();
        }
        assertThat(attempt(server.in("dropped"), postmaster).fault()).contains(LoginFault.REFUSED);
        assertThat(attempt(as("dropped", instance), postmaster).fault())
            .contains(LoginFault.REFUSED);

        sql.execute("ALTER ROLE postgres SET session_preload_libraries = absent");
        var agent =
            new PgConnection(
                server.server(),
                Optional.empty(),
                Optional.empty(),
                server.database(),
                server.credentials(),
                Optional.of(instance.dataDir));
        assertThat(attempt(agent, postmaster).fault()).as("only the agent's role").isEmpty();
        sql.execute("ALTER SYSTEM SET session_preload_libraries = absent");
        assertThat(attempt(agent, postmaster).fault()).contains(LoginFault.MISSING_LIBRARY);
        sql.execute("ALTER SYSTEM RESET session_preload_libraries");
        sql.execute("ALTER ROLE postgres RESET ALL");

        sql.execute("ALTER SYSTEM SET default_transaction_read_only = on");
        assertThat(attempt(server, postmaster).accepted().orElseThrow().readOnly()).isTrue();
        sql.execute("ALTER ROLE app SET default_transaction_read_only = off");
        assertThat(attempt(server, postmaster).accepted().orElseThrow().readOnly()).isFalse();

        try (var _ = instance.connect();
            var _ = instance.connect();
            var _ = instance.connect();
            var _ = instance.connect();
            var _ = instance.connect()) {
          assertThat(attempt(as("app", instance), postmaster).fault())
              .contains(LoginFault.OVERLOADED);
          assertThat(attempt(server, postmaster).fault()).contains(LoginFault.OVERLOADED);
        }

        var catalog = Sql.value(admin, "SELECT pg_relation_filepath('pg_rewrite')").orElseThrow();
        instance.stop(PgStop.Mode.FAST);
        assertThat(LoginProbe.connects(server.server())).isFalse();
        assertThat(attempt(server, postmaster).fault()).contains(LoginFault.NOT_SERVING);
        Files.delete(instance.dataDir.resolve(catalog));
      }
      assertThat(attempt(server, instance.primary().postmaster()).fault())
          .contains(LoginFault.DAMAGED);
    }
  }

  @Test
  void missingDatabaseFilesAreAnOutageButADroppedDatabaseIsNot() throws Exception {
    try (var instance = TestInstance.create()) {
      var postmaster = instance.primary().postmaster();
      var server = as("postgres", instance);
      instance.execute("CREATE DATABASE gone");
      instance.execute("DROP DATABASE gone");
      assertThat(attempt(server.in("gone"), postmaster).fault()).contains(LoginFault.REFUSED);
      instance.execute("CREATE ROLE app LOGIN; REVOKE CONNECT ON DATABASE postgres FROM PUBLIC");
      assertThat(attempt(as("app", instance), postmaster).fault()).contains(LoginFault.REFUSED);
      var hba = instance.dataDir.resolve("pg_hba.conf");
      Files.writeString(
          hba,
          "host all base/1 all reject\nhost all base/2 all password\n" + Files.readString(hba));
      instance.execute("SELECT pg_reload_conf()");
      var wrong = PgConnection.to(server.server(), new Credentials("base/2", Optional.of("wrong")));
      TestHost.eventually(
          "the reload",
          () -> attempt(as("base/1", instance), postmaster).toString().contains("pg_hba.conf"));
      assertThat(List.of(as("base/1", instance), wrong))
          .as("refusals that seem to name a path")
          .allMatch(it -> attempt(it, postmaster).fault().equals(Optional.of(LoginFault.REFUSED)));

      var directory =
          instance.dataDir.resolve(
              instance.query("SELECT 'base/' || oid FROM pg_database WHERE datname = 'postgres'"));
      Files.setPosixFilePermissions(directory, Set.of());
      assertThat(attempt(server, postmaster).fault()).contains(LoginFault.BROKEN);
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
      Files.delete(directory.resolve("pg_filenode.map"));
      assertThat(attempt(server, postmaster).fault()).contains(LoginFault.DAMAGED);
      DurableFiles.deleteContent(directory);
      assertThat(attempt(server, postmaster).fault()).contains(LoginFault.DAMAGED);
      Files.delete(directory);
      assertThat(attempt(server, postmaster).fault()).contains(LoginFault.DAMAGED);
      Files.createFile(directory);
      PgFixture.own(directory);
      assertThat(attempt(server, postmaster).fault()).contains(LoginFault.DAMAGED);
    }
  }

  @Test
  void aDamagedPageIsReportedOnceItWasReadButIsNoOutage() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.primary();
      instance.execute("CREATE TABLE t AS SELECT 1 AS n");
      var file = instance.dataDir.resolve(instance.query("SELECT pg_relation_filepath('t')"));
      instance.stop(PgStop.Mode.FAST);
      var page = Files.readAllBytes(file);
      page[page.length - 1] ^= 1;
      Files.write(file, page);
      var postmaster = instance.primary().postmaster();
      try (var connection = instance.connect()) {
        assertThat(ChecksumFailures.condition(connection)).isEmpty();
        assertThatThrownBy(() -> instance.query("SELECT n FROM t"))
            .hasMessageContaining("invalid page");
        TestHost.eventually("the count", () -> ChecksumFailures.condition(connection).isPresent());
        assertThat(ChecksumFailures.condition(connection).orElseThrow().text())
            .endsWith("in database postgres");
      }
      assertThat(attempt(as("postgres", instance), postmaster).accepted()).isPresent();
    }
  }

  @Test
  void aSuspendedPostmasterAndRemovedSharedMemoryNeedARestart() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.configure("dynamic_shared_memory_type", "mmap");
      var postmaster = instance.standby().postmaster();
      var server = as("postgres", instance);
      TestHost.eventually(
          "replay waits for WAL",
          () ->
              attempt(server, postmaster)
                  .accepted()
                  .filter(LoginAnswer.Accepted::awaitsWal)
                  .isPresent());

      postmaster.signal(PosixCalls.SIGSTOP);
      TestHost.eventually("suspended", postmaster::isSuspended);
      assertThat(LoginProbe.connects(server.server())).isTrue();
      assertThat(new LoginProbe(server, Duration.ZERO).attempt(postmaster))
          .isEqualTo(
              new LoginAnswer.Failed(LoginFault.BROKEN, "the postmaster is suspended by a signal"));
      postmaster.signal(PosixCalls.SIGCONT);

      // Since version 15, each session attaches to the statistics in these segments.
      if (Integer.parseInt(instance.query("SHOW server_version_num")) >= 15_0000) {
        try (var segments = Files.list(instance.dataDir.resolve("pg_dynshmem"))) {
          for (var segment : segments.toList()) {
            Files.delete(segment);
          }
        }
        assertThat(attempt(server, postmaster).fault()).contains(LoginFault.BROKEN);
      }
      assertThat(instance.stop(PgStop.Mode.FAST)).isInstanceOf(Outcome.Done.class);
      assertThat(attempt(server, instance.standby().postmaster()).accepted()).isPresent();
    }
  }
}
