package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

@EnabledIfSystemProperty(named = "user.name", matches = "root")
final class RootChecksTest {
  private static final String CONFIGURATION =
      """
      scope: main
      name: a
      restapi: {listen: '127.0.0.1:8008'}
      cluster: {members: {a: '127.0.0.1:7400'}, data_dir: /state}
      bootstrap: {dcs: {backup: {stanza: a, repository: /b}, security: {pgbouncer_hba: true}}}
      """;

  @Test
  void eachWayFromPostgresToRootIsReportedWithItsRemedy(@TempDir Path root) throws IOException {
    var settings = ((SettingsResult.Loaded) SettingsLoader.parse(CONFIGURATION)).settings();
    var checks =
        new RootChecks(
            root, settings, DynamicSettingsReader.read(settings.bootstrap().dcs()).settings());
    var postgres = new AgentUser(Optional.of("postgres"));
    Files.setAttribute(root, "unix:mode", 0755);
    var file =
        Files.createFile(
            Files.createDirectories(root.resolve("etc/matriarch")).resolve("matriarch.yml"));
    assertThat(checks.run(postgres)).isEmpty();
    assertThat(checks.run(AgentUser.OWN).toString()).contains("runs as root");

    Files.setAttribute(file, "unix:mode", 0666);
    var link = Files.createDirectory(root.resolve("etc/pgbackrest")).resolve("pgbackrest.conf");
    Files.createSymbolicLink(link, Path.of("/state/pgbackrest.conf"));
    assertThat(checks.run(postgres).toString())
        .contains("`chown root:postgres", "`matriarch install`");
  }
}
