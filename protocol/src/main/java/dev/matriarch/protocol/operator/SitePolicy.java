package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.Collection;
import java.util.Optional;

/** Refuses what needs a site that the cluster cannot provide. */
public final class SitePolicy {
  private SitePolicy() {}

  /** Whether this leader would ignore the site of a switchover, as 0.6.0 and Patroni 4 do. */
  public static boolean ignoresRequestedSite(MemberStatus leader) {
    return leader
        .ability()
        .map(it -> it.configVersion().orElse(0) < 6)
        .orElseGet(() -> leader.version().matches("[1-4][.].*"));
  }

  /**
   * Why the change of the policy is refused, or empty if it is allowed.
   *
   * @param members the reachable members
   */
  public static Optional<String> refusal(
      SyncPolicy before, SyncPolicy after, Collection<MemberStatus> members) {
    if (before.requiresTwoSites() || !after.requiresTwoSites()) {
      return Optional.empty();
    }
    var servers = members.stream().filter(it -> it.postgres().isPresent()).toList();
    var sites =
        servers.stream()
            .filter(it -> it.tags().syncPriority() > 0 || it.role() == PgRole.PRIMARY)
            .flatMap(it -> it.tags().site().stream())
            .distinct();
    var isSpread = sites.count() > 1;
    return servers.stream()
        .filter(it -> it.tags().site().isEmpty() && it.tags().mayLead())
        .findFirst()
        .map(it ->
            "%s has no site. Set site in its configuration file and reload it".formatted(it.node()))
        .or(() ->
            Optional.of("no synchronous standby is possible on a second site")
                .filter(_ -> !isSpread))
        .map(
            "synchronous_cross_site: remote_only with synchronous_mode_strict cannot be met: "
                ::concat);
  }
}
