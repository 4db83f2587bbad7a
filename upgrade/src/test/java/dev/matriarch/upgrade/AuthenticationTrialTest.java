package dev.matriarch.upgrade;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.replacement.StepFailure;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class AuthenticationTrialTest {
  @Test
  void theLinesThatTheNewVersionRejectsAreNamedWithoutTheirSecrets() throws Exception {
    try (var server = OldServer.start("15", "", "")) {
      var data = server.host().dataDir();
      var trial = new AuthenticationTrial(server.createNext());
      Files.writeString(data.resolve("pg_hba.conf"), "hostssl all a ::1/128 md5\n", APPEND);
      assertThat(trial.problems()).isEmpty();

      Files.writeString(data.resolve("pg_ident.conf"), "map /( a\n");
      assertThat(trial.problems())
          .singleElement()
          .asString()
          .contains("line 1 of", "pg_ident.conf");

      Files.writeString(
          data.resolve("pg_hba.conf"),
          "host all a ::1/128 radius radiusservers=127.0.0.1 radiussecrets=hunter2\n",
          APPEND);
      assertThat(trial.problems())
          .singleElement()
          .asString()
          .contains("pg_hba.conf", "invalid authentication method")
          .doesNotContain("hunter2");
    }
  }

  @Test
  void tlsFilesAreLoadedFromTheMembersDataDirectory() throws Exception {
    try (var server = OldServer.start("15", ", ssl_passphrase_command: cat PG_VERSION", "")) {
      var host = server.host();
      var trial = new AuthenticationTrial(server.createNext());
      host.execute("ALTER SYSTEM SET ssl = on");
      host.execute("SELECT pg_reload_conf()");
      TestHost.eventually("the reload", () -> host.answers("SHOW ssl", "on"));
      assertThat(trial.problems()).singleElement().asString().contains("server certificate file");

      var openssl =
          "openssl req -x509 -newkey ed25519 -subj /CN=a -passout file:PG_VERSION -keyout"
              + " server.key -out server.crt";
      StepFailure.unless(
          trial
              .scratch()
              .programs()
              .command(host.dataDir(), List.of(openssl.split(" ")))
              .runToSuccess(PostgresHost.LOCAL_WORK));
      assertThat(trial.problems()).isEmpty();
    }
  }
}
