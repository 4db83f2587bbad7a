package dev.matriarch.app.cli.password;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RotateCommandTest {
  @ParameterizedTest
  @CsvSource({
    "http://127.0.0.1:8008, true",
    "https://192.0.2.77, true",
    "http://192.0.2.77, false"
  })
  void aPasswordLeavesTheHostOnlyEncrypted(URI agent, boolean isAllowed) {
    assertThat(RotateCommand.isConfidential(agent)).isEqualTo(isAllowed);
  }
}
