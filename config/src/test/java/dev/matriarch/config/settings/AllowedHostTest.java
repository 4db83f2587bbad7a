package dev.matriarch.config.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AllowedHostTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.0.5, 10.0.0.5, true",
    "10.0.0.5, 10.0.0.6, false",
    "10.0.0.7/24, 10.0.0.200, true",
    "10.0.0.0/24, 10.0.1.0, false",
    "10.0.0.0/22, 10.0.3.9, true",
    "10.0.0.0/22, 10.0.4.0, false",
    "0.0.0.0/0, 192.0.2.1, true",
    "0.0.0.0/0, '::1', false",
    "'2001:db8::/33', '2001:db8:7fff::1', true",
    "'2001:db8::/33', '2001:db8:8000::1', false",
    "'::ffff:10.0.0.5', 10.0.0.5, true",
  })
  void aNetworkHasTheAddressesThatBeginLikeIt(String network, String address, boolean expected) {
    assertThat(AllowedHost.parse(network))
        .hasValueSatisfying(it ->
            assertThat(((AllowedHost.Network) it).subnet().contains(InetAddress.ofLiteral(address)))
                .isEqualTo(expected));
  }

  @Test
  void aNameIsLeftForLater() {
    assertThat(AllowedHost.parse("admin-1.example.com"))
        .contains(new AllowedHost.Named("admin-1.example.com"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", " ", "10.0.0", "10.0.0.0/33", "10.0.0.0/", "a/24", "a b", "*", "1.2.3.4:80"})
  void allElseIsNoHost(String text) {
    assertThat(AllowedHost.parse(text)).isEmpty();
  }
}
