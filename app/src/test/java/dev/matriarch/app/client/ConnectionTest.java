package dev.matriarch.app.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class ConnectionTest {
  @TempDir private Path folder = Path.of("");

  private static Connection parsed(String... arguments) {
    var connection = new Connection();
    new CommandLine(connectionCommand(connection)).parseArgs(arguments);
    return connection;
  }

  private static CommandLine.Model.CommandSpec connectionCommand(Connection connection) {
    return CommandLine.Model.CommandSpec.create()
        .addMixin("connection", CommandLine.Model.CommandSpec.forAnnotatedObject(connection));
  }

  private Path file(String yaml) throws IOException {
    return Files.writeString(folder.resolve("agent.yml"), yaml);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1:8008, http://10.0.0.1:8008",
    "http://db1:8008/patroni, http://db1:8008",
    "https://db1, https://db1",
    "[::1]:8008, http://[::1]:8008",
  })
  void anAddressMayBeGivenInAnyForm(String given, String expected) {
    assertThat(Connection.address(given)).isEqualTo(URI.create(expected));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "ftp://db1", "http://", "a b", ":8008"})
  void anInvalidAddressIsRefusedWithAnExample(String given) {
    assertThatThrownBy(() -> Connection.address(given))
        .isInstanceOf(CliFailure.class)
        .hasMessageContaining("Use the form http://10.0.0.1:8008");
  }

  @Test
  void anAgentsFileGivesItsAddressAndTheHostsOfTheOthers() throws IOException {
    var file =
        file(
            """
            scope: main
            restapi: {listen: '0.0.0.0:8008', connect_address: '10.0.0.2:8008'}
            cluster:
              members: {db1: '10.0.0.1:7400', db2: '10.0.0.2:7400', db3: '10.0.0.3:7400'}
            """);

    assertThat(parsed("-c", file.toString()).addresses(Map.of()))
        .containsExactly(
            URI.create("http://10.0.0.2:8008"),
            URI.create("http://10.0.0.1:8008"),
            URI.create("http://10.0.0.3:8008"));
  }

  @Test
  void theFileMayBeNamedInTheEnvironment() throws IOException {
    var file = file("restapi: {connect_address: 'db1:8008'}");

    assertThat(parsed().addresses(Map.of("PATRONICTL_CONFIG_FILE", file.toString())))
        .containsExactly(URI.create("http://db1:8008"));
  }

  @Test
  void aPatronictlFileIsFoundAndItsDcsIsNotContacted() throws IOException {
    var usual = Files.createDirectories(folder.resolve("patroni"));
    Files.writeString(usual.resolve("patronictl.yaml"), "dcs_api: etcd://10.0.0.9:2379");
    Files.writeString(
        usual.resolve("patronictl.yml"),
        """
        restapi: {connect_address: 'db1:8008'}
        ctl: {authentication: {username: admin, password: secret}}
        """);
    var environment = Map.of("XDG_CONFIG_HOME", folder.toString());

    var connection = parsed("-d", "etcd://10.0.0.9:2379", "-k");
    assertThat(connection.addresses(environment)).containsExactly(URI.create("http://db1:8008"));
    assertThat(connection.authorization(environment)).contains("Basic YWRtaW46c2VjcmV0");
    assertThat(connection.notice())
        .get()
        .asString()
        .contains("is ignored; connecting to the agents");
    assertThat(parsed().notice()).isEmpty();
  }

  @Test
  void aFileWithoutAnAddressIsNamed() throws IOException {
    var file = file("scope: main");

    assertThatThrownBy(() -> parsed("-c", file.toString()).addresses(Map.of()))
        .hasMessage(file + ": restapi.connect_address is missing. Use --url instead.");
  }

  @Test
  void aFileThatIsNotThereIsNamed() {
    assertThatThrownBy(() -> parsed("-c", "/nonexistent.yml").addresses(Map.of()))
        .isInstanceOf(CliFailure.class)
        .hasMessageContaining("could not read /nonexistent.yml");
  }

  @Test
  void thePasswordMayBeInAFile() throws IOException {
    var word = Files.writeString(folder.resolve("word"), "secret\n");
    var connection = parsed("-c", file("restapi: {authentication: {username: admin}}").toString());
    var environment = Map.of("PATRONI_RESTAPI_PASSWORD_FILE", word.toString());

    assertThat(connection.authorization(environment)).contains("Basic YWRtaW46c2VjcmV0");
    Files.delete(word);
    assertThatThrownBy(() -> connection.authorization(environment))
        .hasMessageContaining("password_file");
  }
}
