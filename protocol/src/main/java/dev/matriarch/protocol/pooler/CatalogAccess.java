package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What to do with the lookup role's right to read all data, which a query of pg_authid needs. */
public enum CatalogAccess {
  GRANT,
  KEEP,
  REVOKE;

  /**
   * A member or PgBouncer of which nothing is known may still need the right, but never gains it.
   */
  public static CatalogAccess of(
      Security security, Set<NodeId> members, Map<NodeId, MemberStatus> heard) {
    if (security.pgbouncerHba()) {
      return REVOKE;
    }
    var isComplete = heard.keySet().containsAll(members);
    for (var member : heard.values()) {
      for (var pooler : member.poolers().orElse(List.of())) {
        if (pooler.logins().map(PoolerReport.Logins::readsCatalog).orElse(false)) {
          return GRANT;
        }
        isComplete &= pooler.logins().isPresent();
      }
    }
    return isComplete ? REVOKE : KEEP;
  }
}
