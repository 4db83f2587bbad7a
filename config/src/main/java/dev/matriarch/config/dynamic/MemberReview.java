package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.Strictness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks a change of the dynamic configuration against the members that have to apply it. */
public record MemberReview(DynamicSettings before, DynamicSettings after) {

  public static MemberReview of(Map<String, Object> before, Map<String, Object> after) {
    return new MemberReview(
        DynamicSettingsReader.read(before).settings(),
        DynamicSettingsReader.read(after).settings());
  }

  /** The keys that the change introduces, and that Patroni or an agent of 0.6.0 would ignore. */
  public List<String> newKeys() {
    return unknownTo(0);
  }

  private List<String> unknownTo(int version) {
    var keys = keys(after, version);
    keys.removeAll(keys(before, version));
    return keys;
  }

  private static List<String> keys(DynamicSettings settings, int newerThan) {
    var keys = new ArrayList<String>();
    if (newerThan == 0) {
      keys.addAll(unknownToPatroni(settings));
    }
    if (newerThan < 6) {
      var routing = settings.routing();
      if (routing.poolerDatabases().filter(Map::isEmpty).isPresent()) {
        keys.add("pgbouncer.databases: none");
      }
      settings.serverKeys().roleKeys().forEach(it -> keys.add("postgresql." + it));
      settings
          .standbyCluster()
          .flatMap(StandbyCluster::streamName)
          .ifPresent(_ -> keys.add("standby_cluster.application_name"));
      if (routing.poolPercent() > 0) {
        keys.add("pgbouncer.pool_percent");
      }
      if (settings.synchronous().strictness() == Strictness.AFTER_FIRST_STANDBY) {
        keys.add(SynchronousKeys.STRICT + ": " + Strictness.DEFAULT_TEXT);
      }
    }
    return keys;
  }

  private static List<String> unknownToPatroni(DynamicSettings settings) {
    var keys = new ArrayList<String>();
    var routing = settings.routing();
    settings
        .backup()
        .flatMap(BackupSettings::repository)
        .ifPresent(_ -> keys.add("backup.repository"));
    if (!routing.poolerSockets().isEmpty() || routing.poolerDatabases().isPresent()) {
      keys.add("pgbouncer");
    }
    if (!routing.virtualIps().isEmpty()) {
      keys.add("virtual_ip");
    }
    keys.addAll(settings.security().enabledKeys());
    settings
        .backup()
        .filter(BackupSettings::isEncrypted)
        .ifPresent(_ -> keys.add("backup.encrypt"));
    return keys;
  }

  /**
   * Why the change is refused because of this member.
   *
   * @param version the {@link DynamicSettings#VERSION} that it reports; zero for Patroni, and if it
   *     is unreachable
   */
  public Optional<String> olderAgent(String member, boolean isReachable, int version) {
    var unknown = unknownTo(version);
    if (unknown.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s cannot be set for the whole cluster: %s %s"
            .formatted(
                String.join(", ", unknown),
                member,
                isReachable
                    ? "runs Patroni or an older version of Matriarch. Upgrade all agents first."
                    : "is unreachable, and may not support that. Start or remove it first."));
  }

  /**
   * Why the new virtual IP addresses would not work, a sentence each.
   *
   * @param hosts of the members
   * @param listening PostgreSQL's {@code listen_addresses}
   */
  public List<String> unusableAddresses(List<String> hosts, String listening) {
    var problems = new ArrayList<String>();
    var added = new ArrayList<>(after.routing().virtualIps());
    added.removeAll(before.routing().virtualIps());
    for (var address : added) {
      if (hosts.stream()
          .map(ListenAddress::literal)
          .anyMatch(ListenAddress.literal(address)::equals)) {
        problems.add(
            "virtual_ip: %s belongs to a member. Choose an unused address.".formatted(address));
      } else if (!RoutingKeys.covers(List.of(listening.split(", *", -1)), address)) {
        problems.add(
            "virtual_ip: PostgreSQL does not listen on %s. First use * in postgresql.listen."
                .formatted(address));
      }
    }
    return problems;
  }

  /**
   * Why the change would pool other databases than those that the operator has named, or more than
   * fit into {@code max_connections}.
   *
   * @param servers the number of members with PostgreSQL
   * @param hasPgBouncer whether a member reports one, which its own file may configure
   */
  public Optional<String> unusablePools(int servers, boolean hasPgBouncer) {
    var keepsPgBouncer =
        !after.routing().poolerSockets().isEmpty()
            || (hasPgBouncer && before.routing().poolerSockets().isEmpty());
    if (before.routing().poolerDatabases().isPresent()
        && after.routing().poolerDatabases().isEmpty()
        && keepsPgBouncer) {
      return Optional.of(
          "without an entry in pgbouncer.databases, all databases would be pooled. Name them as in"
              + " {app: \"\"}, or set it to none.");
    }
    return excess(after, servers)
        .filter(_ -> excess(before, servers).isEmpty())
        .map(it -> it + ". " + PoolBudget.ADVICE);
  }

  private static Optional<String> excess(DynamicSettings settings, int servers) {
    var routing = settings.routing();
    var processes = servers * Math.max(1, routing.poolerSockets().size());
    return PoolBudget.of(settings, processes)
        .flatMap(budget -> routing.poolerDatabases().flatMap(budget::excess));
  }

  /** Whether the change reaches another program than the agent. Pausing and resuming do not. */
  public boolean needsTrial() {
    return !programsPart(before).equals(programsPart(after));
  }

  private static List<Object> programsPart(DynamicSettings it) {
    return List.of(
        it.parameters(),
        it.pgHba(),
        it.serverKeys(),
        it.backup(),
        it.routing(),
        it.standbyCluster(),
        it.security(),
        it.usePgRewind(),
        it.slots().copying());
  }

  /** Whether root has something to do on each host after the change. */
  public boolean needsRoot() {
    return !rootsPart(before).equals(rootsPart(after));
  }

  private static List<Object> rootsPart(DynamicSettings settings) {
    return List.of(
        settings.routing().virtualIps(),
        settings.routing().poolerSockets(),
        settings.backup().flatMap(BackupSettings::repository).map(it -> it.bucket().isPresent()));
  }
}
