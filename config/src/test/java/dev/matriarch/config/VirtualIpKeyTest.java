package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VirtualIpKeyTest {
  private static String witness(String value) {
    return """
    scope: main
    name: b
    virtual_ip: %s
    restapi: {listen: '0.0.0.0:8008', connect_address: '10.0.1.2:8008'}
    cluster: {data_dir: /srv/state, members: {a: 10.0.0.1, b: 10.0.0.2, c: 10.0.0.3}}
    """
        .formatted(value);
  }

  private static String member(String value, String listen) {
    return witness(value)
        + """
        postgresql:
          listen: '%s'
          connect_address: '[fd00::2]:5432'
          data_dir: /srv/data
          authentication: {superuser: {password: a}, replication: {username: r, password: b}}
        """
            .formatted(listen);
  }

  private static void assertRefused(String yaml, String advice) {
    assertThat(Loading.problems(yaml))
        .singleElement()
        .satisfies(it -> assertThat(it.format()).contains("virtual_ip", advice));
  }

  @Test
  void keepsTheAddressesAsTheyAreWritten() {
    var loaded = Loading.loaded(SettingsLoader.parse(member("[10.0.0.9, 'FD00:0::9']", "*")));
    assertThat(loaded.settings().virtualIps()).containsExactly("10.0.0.9", "FD00:0::9");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "db.example.com",
        "10.0.0.9/24",
        "10.9",
        "10.0.0.09",
        "10.0.0.256",
        "0.0.0.0",
        "127.0.0.2",
        "224.0.0.9",
        "255.255.255.255",
        "::",
        "::1",
        "ff02::9",
        "fe80::9",
        "fd00::9%1",
        "[fd00::9]",
        "::ffff:10.0.0.9",
        "0::ffff:a00:9",
        "../x"
      })
  void refusesAllButLiteralUnicastAddresses(String text) {
    assertRefused(member("'%s'".formatted(text), "*"), "unicast IP address");
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1", "10.0.0.2", "10.0.1.2", "fd00:0::2"})
  void refusesTheAddressOfAMember(String text) {
    assertRefused(member("'%s'".formatted(text), "*"), "belongs to a member");
  }

  @Test
  void refusesDuplicatesAndWitnesses() {
    assertRefused(member("['fd00::9', 'fd00:0::9']", "*"), "only once");
    assertRefused(witness("10.0.0.9"), "witness");
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.9, *, false",
    "10.0.0.9, 0.0.0.0, false",
    "10.0.0.9, 10.0.0.9, true",
    "fd00::9, 0.0.0.0, true",
    "fd00::9, [::], false",
    "10.0.0.9, [::], true"
  })
  void warnsIfPostgresDoesNotListenOnIt(String address, String listen, boolean warns) {
    var loaded = Loading.loaded(SettingsLoader.parse(member("'%s'".formatted(address), listen)));
    assertThat(loaded.warnings().toString().contains("virtual IP")).isEqualTo(warns);
  }
}
