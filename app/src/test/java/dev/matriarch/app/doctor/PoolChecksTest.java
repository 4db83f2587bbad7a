package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

class PoolChecksTest {
  private static final String MEMBER =
      """
      {scope: main, name: a, restapi: {listen: 127.0.0.1}, pgbouncer: {socket: /.s.PGSQL.6432},
       cluster: {members: {a: 127.0.0.1}, data_dir: /srv/state},
       postgresql: {listen: '127.0.0.1:5432', data_dir: /srv/data,
         authentication: {superuser: {password: s}, replication: {username: r, password: r}}}}
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {} | ERROR | WARNING
          {databases: {'*': ''}} | WARNING | WARNING
          {databases: {app: ''}} | OK | WARNING
          {databases: {app: ''}, pool_percent: 50} | OK | OK
          {databases: none, pool_percent: 50} | NOTE | OK
          {databases: {app: max_db_connections=17}, pool_percent: 50} | OK | ERROR
          """)
  void theOperatorMustChooseTheDatabasesAndALimit(
      String section, Finding.Status databases, Finding.Status limit) {
    Map<String, Object> config = new Yaml().load("pgbouncer: " + section);
    var dynamic = DynamicSettingsReader.read(config).settings();
    var own = ((SettingsResult.Loaded) SettingsLoader.parse(MEMBER)).settings();

    assertThat(new PoolChecks(EffectiveRouting.of(own, dynamic).pgBouncer(), dynamic, 3).run())
        .extracting(Finding::status)
        .containsExactly(databases, limit);
  }
}
