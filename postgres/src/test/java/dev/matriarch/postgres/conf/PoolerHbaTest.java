package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.settings.Subnet;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PoolerHbaTest {
  private static final List<Subnet> INTERFACES =
      List.of(subnet("10.0.0.1", 24), subnet("fd00::1", 64));

  private static Subnet subnet(String address, int prefix) {
    return Subnet.of(InetAddress.ofLiteral(address), prefix);
  }

  private static PoolerHba of(String text, List<Subnet> interfaces, Map<String, String> entries) {
    return PoolerHba.of(
        text.replace("; ", "\r\n"),
        interfaces,
        List.of("postgres"),
        RoutingKeys.targets(new TreeMap<>(entries)));
  }

  private static boolean admits(PoolerHba rules, String database, String from) {
    return rules.admits(database, "app", Optional.of(InetAddress.ofLiteral(from)), true);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          local all all peer; host all all samenet md5 | 10.0.0.9 | true | 0
          host all all samenet md5 | 10.0.1.9 | false | 0
          host all all samenet md5 | fd00::9 | true | 0
          host all all samehost trust | 10.0.0.9 | false | 0
          host "all" all all md5 | 10.0.0.9 | false | 0
          host replication all all md5 | 10.0.0.9 | false | 0
          hostgssenc all all all md5 | 10.0.0.9 | false | 0
          hostnogssenc all all all reject; host all all all md5 | 10.0.0.9 | false | 0
          hostssl all postgres all cert; host all all all md5 | 10.0.0.9 | true | 0
          host all app,+staff all md5 | 10.0.0.9 | true | 1
          host all all .example.com md5 | 10.0.0.9 | false | 1
          host all all 010.0.0.0/8 md5 | 10.0.0.9 | false | 1
          host all all bad.example.com reject; host all all all md5 | fd00::9 | false | 1
          host @closed all all reject; host all all all md5 | 10.0.0.9 | false | 1
          host all "/^a" all reject; host all all all md5 | 10.0.0.9 | false | 1
          host all all all ldap ldapbindpasswd=hunter2; host all all all md5 | 10.0.0.9 | false | 1
          include more.conf; host all all all md5 | 10.0.0.9 | false | 1
          """)
  void aRuleThatPgBouncerCannotExpressRejectsTheLoginAndIsReported(
      String text, String from, boolean isAdmitted, int gaps) {
    var rules = of(text, INTERFACES, Map.of("*", ""));
    assertThat(admits(rules, "shop", from)).isEqualTo(isAdmitted);
    assertThat(rules.gaps()).hasSize(gaps);
    assertThat(rules.toString()).doesNotContain("hunter2");
  }

  @Test
  void anEntryGetsTheRulesOfTheDatabaseBehindIt() {
    var rules =
        of(
            "host sameuser,shop,other all all md5",
            INTERFACES,
            Map.of("*", "dbname=closed", "shop", "", "own", "pool_size=1 dbname = 'app'"));
    assertThat(List.of("shop", "own", "other", "app"))
        .filteredOn(it -> admits(rules, it, "10.0.0.9"))
        .containsExactly("shop", "own");
  }

  @Test
  void aVirtualAddressChangesNoRule() {
    var more =
        Stream.concat(
                Stream.of(subnet("10.0.0.100", 32), subnet("fd00::100", 64)), INTERFACES.stream())
            .toList();
    assertThat(of("host all all samenet md5", more, Map.of()))
        .isEqualTo(of("host all all samenet md5", INTERFACES, Map.of()));
  }
}
