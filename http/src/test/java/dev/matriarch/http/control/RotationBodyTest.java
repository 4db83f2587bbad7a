package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationRequest;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RotationBodyTest {
  private static RotationBody read(String body) {
    return RotationBody.read(body.replace('\'', '"'));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "hunter2",
        "{}",
        "{'accounts': []}",
        "{'accounts': ['hunter2']}",
        "{'accounts': ['all', 'rewind']}",
        "{'accounts': ['all'], 'password': 'hunter2'}",
        "{'accounts': ['rewind'], 'password': 'hunter2\\n'}",
        "{'accounts': ['rewind'], 'password': null}",
      })
  void aWrongBodyIsRefusedButNotQuoted(String body) {
    assertThat(read(body))
        .isInstanceOf(RotationBody.Wrong.class)
        .asString()
        .doesNotContain("hunter2");
  }

  @Test
  void aRequestDoesNotPrintItsPassword() {
    assertThat(read("{'accounts': ['rewind'], 'password': 'hunter2'}"))
        .isEqualTo(
            new RotationBody.Read(
                new RotationRequest(List.of(Account.REWIND), Optional.of("hunter2"))))
        .asString()
        .doesNotContain("hunter2");
  }
}
