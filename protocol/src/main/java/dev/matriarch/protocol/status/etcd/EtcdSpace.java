package dev.matriarch.protocol.status.etcd;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The size of etcd's databases. When one server reaches its quota, all of them refuse writes.
 *
 * @param servers those that report their size
 * @param hasAlarm whether etcd's alarm NOSPACE is raised
 */
public record EtcdSpace(List<Server> servers, boolean hasAlarm) {
  public static final EtcdSpace UNKNOWN = new EtcdSpace(List.of(), false);

  public static final String COMPACTION = "--auto-compaction-retention=1h";

  /** Without compaction, the other half of the default quota lasts a few days. */
  private static final int WARN_AT_PERCENT = 50;

  /** The sizes are in bytes. */
  public record Server(String url, long size, long quota) {
    long percent() {
      return size * 100 / quota;
    }
  }

  public Optional<Condition> condition() {
    var cure =
        "Start etcd with %s. To free the space, run `etcdctl compact --physical --command-timeout=10m REVISION` and `etcdctl defrag --cluster --command-timeout=10m`"
            .formatted(COMPACTION);
    if (hasAlarm) {
      return Optional.of(
          ConditionCode.DCS_QUOTA
              .of("etcd has reached its quota (alarm NOSPACE), so a failover is not possible")
              .advise(cure + ", then `etcdctl alarm disarm`")
              .withSubject("alarm"));
    }
    return servers.stream()
        .filter(it -> it.percent() >= WARN_AT_PERCENT)
        .max(Comparator.comparingLong(Server::percent).thenComparing(Server::url))
        .map(it ->
            "etcd at %s has used %d%% of its quota of %d MB. At 100%%, a failover is not possible"
                .formatted(it.url(), it.percent(), it.quota() >> 20))
        .map(it -> ConditionCode.DCS_QUOTA.of(it).advise(cure));
  }
}
