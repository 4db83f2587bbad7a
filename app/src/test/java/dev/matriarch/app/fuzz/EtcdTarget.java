package dev.matriarch.app.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.persistence.etcd.json.KeyReader;
import dev.matriarch.persistence.etcd.json.StoredText;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Any text in any key of etcd can be read, and a configuration from there can be used. */
final class EtcdTarget implements Target {
  @Override
  public List<String> samples() {
    return List.of(
        PatchTarget.SAMPLE,
        """
        {"conn_url": "postgres://10.0.0.1:5432/postgres", "api_url": "http://10.0.0.1:8008/patroni",
         "conn_kwargs": {"host": "a", "port": 1}, "state": "running", "role": "replica",
         "xlog_location": 1, "replay_lsn": "0/1", "timeline": 2, "matriarch": {"node": "a"},
         "tags": {"nofailover": true, "failover_priority": 2, "dc": "b"},
         "pending_restart_reason": {"port": {"old_value": 1, "new_value": 2}},
         "scheduled_restart": {"schedule": "c"}}\
        """,
        """
        {"leader": "a", "member": "b", "scheduled_at": "c", "sync_standby": "b,c", "quorum": 1,
         "optime": 1, "slots": {"d": 1}, "retain_slots": ["d"], "leaving": {"a": "10.0.0.1:7400"},
         "matriarch": {"lease": 30, "timeline": 2, "unbound": "a"}}\
        """,
        "[[1, 2, \"no recovery target specified\", \"2026-01-02T03:04:05+00:00\", \"a\"]]",
        "postgres://a:b@10.0.0.1:5432/postgres?application_name=http://10.0.0.1:8008/patroni");
  }

  @Override
  public void check(String input) {
    var texts =
        Stream.concat(Stream.of(EtcdKey.values()).map(EtcdKey::text), Stream.of("members/a"))
            .map(it -> new StoredText(it, input, 1, 1, 0))
            .toList();
    var keys = KeyReader.read(1, 1, texts);
    assertThat(keys.members()).containsOnlyKeys(new NodeId("a"));
    keys.config()
        .value()
        .ifPresent(config -> {
          assertThat(DynamicSettingsReader.read(config).settings().ttl()).isPositive();
          assertThat(SettingsChange.version(Map.of("settings", config))).isNotBlank();
        });
  }

  @Override
  public String sized(int entries) {
    return "{\"slots\": {%1$s}, \"tags\": {%1$s}}"
        .formatted(Target.repeated("\"s%d\": 1", entries));
  }
}
