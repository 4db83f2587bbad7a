package dev.matriarch.persistence.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Errors as versions of etcd, and whoever stands before them, write them. */
class AnswerReaderTest {
  private static EtcdResponse read(int status, String body) {
    return AnswerReader.read(status, body.getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"error\":\"etcdserver: requested lease not found\",\"code\":5,\"message\":\"etcdserver:"
            + " requested lease not found\"}",
        "{\"code\":5,\"message\":\"etcdserver: requested lease not found\",\"details\":[]}",
        "{\"error\":{\"grpc_code\":5,\"http_code\":404,\"message\":\"etcdserver: requested lease"
            + " not found\"}}"
      })
  void aLeaseThatIsGoneIsKnownInEachForm(String body) {
    assertThat(read(404, body)).isEqualTo(new EtcdResponse.LeaseGone());
  }

  @Test
  void anInvalidTokenRequiresANewLogin() {
    for (var text :
        new String[] {
          "{\"code\":16,\"message\":\"etcdserver: invalid auth token\"}",
          "{\"code\":3,\"message\":\"etcdserver: revision of auth store is old\"}",
          "{\"code\":3,\"message\":\"etcdserver: user name is empty\"}",
          "{\"code\":7,\"message\":\"etcdserver: permission denied\"}"
        }) {
      assertThat(read(400, text)).as(text).isInstanceOf(EtcdResponse.LoginNeeded.class);
    }
  }

  @Test
  void aMemberWithoutALeaderDoesNotHelp() {
    assertThat(read(503, "{\"code\":14,\"message\":\"etcdserver: request timed out\"}"))
        .isEqualTo(new EtcdResponse.Unable("it returned 'etcdserver: request timed out'", false));
  }

  @Test
  void aBalancersPageIsCutShort() {
    assertThat(read(502, "<html>" + "x".repeat(1_000_000)))
        .isInstanceOfSatisfying(
            EtcdResponse.Unable.class,
            it -> assertThat(it.text()).hasSizeLessThan(300).contains("502"));
  }

  @Test
  void aPortThatSpeaksTlsSaysSo() {
    assertThat(read(400, "Client sent an HTTP request to an HTTPS server.\n"))
        .isEqualTo(new EtcdResponse.Unable("it requires TLS. Set etcd3.protocol to https.", false));
  }

  @Test
  void aMissingGatewayNamesTheSettingThatEnablesIt() {
    assertThat(read(404, "404 page not found\n"))
        .isInstanceOfSatisfying(
            EtcdResponse.Unable.class,
            it -> assertThat(it.text()).contains("enable-grpc-gateway: true"));
  }
}
