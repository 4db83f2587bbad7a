package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberBodyTest {
  private static RequestBody add(String name, String address) {
    return MemberBody.read(
        JsonNodeFactory.instance
            .objectNode()
            .put("action", "add")
            .put("member", name)
            .put("address", address));
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.4:7400", "[fd00::4]:7400", "db-4.example.com:1"})
  void anAddressIsAHostAndAPort(String address) {
    assertThat(add("node4", address)).isInstanceOf(RequestBody.Read.class);
    assertThat(add("node 4", address)).isInstanceOf(RequestBody.Wrong.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "db4", "db4:0", "0.0.0.0:7400", "a b:1", "a/b:1", "a@b:1", "fd00::4"})
  void anythingElseIsRejected(String address) {
    assertThat(add("node4", address)).isInstanceOf(RequestBody.Wrong.class);
  }
}
