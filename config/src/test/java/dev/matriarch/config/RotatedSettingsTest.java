package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.password.RotationFile;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotation;
import dev.matriarch.protocol.password.Rotations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RotatedSettingsTest {
  @TempDir private Path folder = Path.of("");

  private SettingsResult.Loaded load(String password) {
    return Loading.loaded(
        SettingsLoader.parse(
            """
            {scope: main, name: a, restapi: {listen: 127.0.0.1, authentication: {username: u, password: %s}},
             cluster: {members: {a: 127.0.0.1}, data_dir: %s}}
            """
                .formatted(password, folder)));
  }

  private String inEffect(String configured) {
    return load(configured).settings().restApi().authentication().orElseThrow().password();
  }

  private void store(Rotation rotation) throws IOException {
    Files.writeString(
        RotationFile.in(folder).path(),
        RotationFile.text(new Rotations(Map.of(Account.RESTAPI, rotation))));
  }

  @Test
  void anyEarlierPasswordIsReplacedAndANewOneWins() throws IOException {
    var rotation = Rotation.after(Optional.empty(), 1, "p0", "p1");
    for (var i = 2; i <= 20; i++) {
      rotation = Rotation.after(Optional.of(rotation), 1, rotation.password(), "p" + i);
    }
    store(rotation.in(Rotation.Phase.DONE));

    assertThat(Stream.of("p0", "p7", "p20").map(this::inEffect)).containsOnly("p20");
    assertThat(inEffect("manual")).isEqualTo("manual");
  }

  @Test
  void anUnfinishedRotationIsReported() throws IOException {
    store(Rotation.after(Optional.empty(), 1, "p0", "p1"));

    assertThat(inEffect("p0")).isEqualTo("p0");
    assertThat(load("p0").warnings()).anyMatch(it -> it.contains("password rotate restapi"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "{}", "hunter2", "{\"accounts\": {\"RESTAPI\": {}}}"})
  void aDamagedFileIsReportedButNotQuoted(String text) throws IOException {
    Files.writeString(RotationFile.in(folder).path(), text);

    assertThat(load("p0").warnings().toString()).contains("damaged").doesNotContain("hunter2");
  }
}
