package dev.matriarch.app.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A file is loaded or refused with a reason, and what is loaded can be sent to other agents. */
final class YamlTarget implements Target {
  private static final Path RESOURCES = Path.of("../config/src/test/resources");

  @Override
  public List<String> samples() throws IOException {
    var samples = new ArrayList<String>();
    for (var name : List.of("good/anchors.yml", "good/patroni.yml", "good/other-programs.yml")) {
      samples.add(Files.readString(RESOURCES.resolve(name)));
    }
    var all = RESOURCES.resolve("patroni-keys.yml");
    samples.add(Files.readString(all).replace("FILE", all.toString()));
    samples.add(
        """
        {scope: a, name: b, restapi: {listen: 10.0.0.1}, namespace: c,
         etcd3: {hosts: [10.0.0.9], port: 1, protocol: http, url: 'http://d:1', username: e, password: f},
         postgresql: {listen: 10.0.0.1, data_dir: /g, authentication: {replication: {username: h}},
                      create_replica_methods: [i], i: {command: j, no_params: true, k: 1}},
         bootstrap: {method: l, l: {command: m, recovery_conf: {restore_command: n}}}}
        """);
    return samples;
  }

  @Override
  public void check(String input) throws IOException {
    switch (SettingsLoader.parse(input)) {
      case SettingsResult.Invalid(var problems, _) ->
          assertThat(problems).isNotEmpty().noneMatch(it -> it.format().isBlank());
      case SettingsResult.Loaded(var settings, _) -> {
        Target.assertTravels(settings.bootstrap().dcs());
        Target.assertTravels(settings.tags().values());
      }
    }
  }

  @Override
  public String sized(int entries) {
    return """
    scope: a
    name: b
    restapi: {listen: 10.0.0.1}
    cluster: {members: {b: 10.0.0.1}}
    bootstrap: {dcs: {postgresql: {parameters: {%1$s}}}, %2$s}
    postgresql: {listen: 10.0.0.1, data_dir: /c, authentication: {replication: {username: d}},
                 parameters: {%1$s}, pg_hba: [%3$s], %2$s}
    """
        .formatted(
            Target.repeated("app.v%d: 1", entries),
            Target.repeated("unknown%d: 1", entries),
            Target.repeated("host all u%d all md5", entries));
  }
}
