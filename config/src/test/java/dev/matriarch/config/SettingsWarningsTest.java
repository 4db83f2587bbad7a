package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsWarningsTest {
  /** The certificates only have to be readable files here. */
  private static final String SECURED =
      """
      scope: main
      name: b
      restapi:
        listen: 0.0.0.0:8008
        connect_address: 10.0.0.2:8008
        authentication: {username: admin, password: one}
      cluster:
        members: {a: 10.0.0.1, b: 10.0.0.2, c: 10.0.0.3}
        tls: {certfile: pom.xml, keyfile: pom.xml, cafile: pom.xml}
      postgresql:
        listen: 0.0.0.0:5432
        connect_address: 10.0.0.2:5432
        data_dir: /srv/data
        authentication:
          superuser: {password: two}
          replication: {username: r, password: three}
          rewind: {username: w, password: four}
        pg_hba: [local all all trust]
      """;

  private static List<String> warnings(String yaml) {
    return SettingsWarnings.of(Loading.loaded(SettingsLoader.parse(yaml)).settings());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          tls: .* | listen: 0.0.0.0 | agent port 0.0.0.0:7400 is not protected
          password: one | password: change-me | restapi.authentication.password
          two | change-me-1 | superuser.password
          three | change-me | replication.password
          four | change-me-rewind | rewind.password
          , c: 10.0.0.3 | '' | two members
          10.0.0.2:8008 | 10.0.0.1:8008 | restapi.connect_address 10.0.0.1:8008 is on the host of member a
          10.0.0.2:5432 | 10.0.0.3:5432 | postgresql.connect_address 10.0.0.3:5432 is on the host of member c
          local all all | host all all 0.0.0.0/0 | without a password
          local all all | hostssl all all 10.0.0.0 255.0.0.0 | without a password
          """)
  void eachMistakeHasOneWarning(String before, String after, String warning) {
    assertThat(warnings(SECURED.replaceAll(before, after)))
        .singleElement()
        .asString()
        .contains(warning)
        .doesNotContain("change-me");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          authentication: .username.* | ui: true
          tls: .* | trusted_network: true
          a: 10.0.0.1 | a: 10.0.0.2:7401
          10.0.0.2:5432 | 192.168.0.2:5432
          local all all | host all all 127.0.0.1/32
          local all all | host all all ::1/128
          local all all trust | host all trust 10.0.0.0/8 md5
          """)
  void otherProtectionsAndLayoutsHaveNone(String before, String after) {
    assertThat(warnings(SECURED.replaceAll(before, after))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          tls: .* | listen: 0.0.0.0 | true
          tls: .* | listen: 127.0.0.1 | false
          tls: .* | trusted_network: true | false
          password: one | password: change-me | true
          three | change-me | true
          , c: 10.0.0.3 | '' | false
          """)
  void anOpenAgentPortOrAnExamplePasswordPreventsABootstrap(
      String before, String after, boolean isRefused) {
    var settings = Loading.loaded(SettingsLoader.parse(SECURED.replaceAll(before, after)));

    assertThat(SettingsWarnings.bootstrapObstacle(settings.settings()).isPresent())
        .isEqualTo(isRefused);
  }

  @Test
  void trustIsAlsoFoundInTheBootstrapSection() {
    var bootstrap =
        """
        bootstrap:
          pg_hba: [host all all 0.0.0.0/0 trust]
          dcs: {postgresql: {pg_hba: [host all all 10.0.0.0/8 trust]}}
        """;

    assertThat(warnings(SECURED + bootstrap))
        .map(it -> it.substring(0, it.indexOf(" allows other hosts")))
        .containsExactly("bootstrap.dcs.postgresql.pg_hba", "bootstrap.pg_hba");
  }

  @Test
  void portsOnLoopbackAreNotOpenToTheNetwork() {
    var yaml =
        "{scope: a, name: a, restapi: {listen: 127.0.0.1}, cluster: {members: {a: 127.0.0.1},"
            + " data_dir: /srv/a}}";

    assertThat(warnings(yaml)).isEmpty();
    assertThat(warnings(yaml.replace("127.0.0.1", "10.0.0.1"))).hasSize(1);
  }
}
