package dev.matriarch.config.yaml;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Finds the correct section for a misplaced key. */
public final class MisplacedKey {
  public static final List<String> KEYS =
      List.of(
          "scope",
          "name",
          "cluster.members",
          "restapi.listen",
          "restapi.connect_address",
          "restapi.authentication",
          "restapi.authentication.username",
          "restapi.authentication.password",
          "bootstrap.dcs",
          "bootstrap.dcs.ttl",
          "bootstrap.dcs.loop_wait",
          "bootstrap.dcs.maximum_lag_on_failover",
          "bootstrap.dcs.synchronous_mode",
          "bootstrap.dcs.synchronous_mode_strict",
          "bootstrap.dcs.synchronous_node_count",
          "bootstrap.dcs.postgresql",
          "bootstrap.initdb",
          "postgresql.listen",
          "postgresql.connect_address",
          "postgresql.data_dir",
          "postgresql.bin_dir",
          "postgresql.pgpass",
          "postgresql.pg_hba",
          "postgresql.pg_ident",
          "postgresql.parameters",
          "postgresql.authentication",
          "postgresql.authentication.superuser",
          "postgresql.authentication.replication",
          "postgresql.authentication.rewind",
          "postgresql.use_pg_rewind",
          "postgresql.use_unix_socket",
          "tags.nofailover",
          "tags.failover_priority",
          "tags.noloadbalance",
          "tags.nosync",
          "tags.sync_priority",
          "log.level");

  private MisplacedKey() {}

  /**
   * The nearest section that has a key of this name; empty if there is none, or a tie.
   *
   * @param path the key as written, such as {@code restapi.username}
   */
  static Optional<String> of(String path) {
    var name = path.substring(path.lastIndexOf('.') + 1);
    var places =
        KEYS.stream().filter(key -> key.endsWith("." + name) && !key.equals(path)).toList();
    var nearest = places.stream().mapToInt(key -> common(key, path)).max().orElse(0);
    var best = places.stream().filter(key -> common(key, path) == nearest).toList();
    return best.size() == 1
        ? Optional.of(best.getFirst().substring(0, best.getFirst().lastIndexOf('.')))
        : Optional.empty();
  }

  /** How many sections two paths share. */
  private static int common(String one, String other) {
    var first = one.split("\\.", -1);
    var second = other.split("\\.", -1);
    return (int)
        IntStream.range(0, Math.min(first.length, second.length))
            .takeWhile(at -> first[at].equals(second[at]))
            .count();
  }
}
