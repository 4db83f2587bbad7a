package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberAddressesTest {
  @Test
  void eachChangeIsReportedOnceAlsoThatOfAResolvedName() throws Exception {
    var addresses = new MemberAddresses(Set.of("10.0.0.2"));
    assertThat(addresses.update(Set.of("10.0.0.2"), Duration.ZERO)).isFalse();
    assertThat(addresses.update(Set.of("10.0.0.3"), Duration.ZERO)).isTrue();
    assertThat(addresses.get()).containsExactly(InetAddress.ofLiteral("10.0.0.3"));

    var named = Set.of("10.0.0.3", "localhost");
    PgFixture.eventually(() -> addresses.update(named, Duration.ZERO));
    assertThat(addresses.get()).anyMatch(InetAddress::isLoopbackAddress);
    assertThat(addresses.update(named, Duration.ZERO)).isFalse();
  }
}
