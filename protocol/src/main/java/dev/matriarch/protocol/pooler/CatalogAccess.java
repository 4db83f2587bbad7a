package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What to do with the lookup role's right to read all data, which PgBouncers of 0.4.0 need. */
public enum CatalogAccess {
  GRANT,
  KEEP,
  REVOKE;

  /** The first version of the dynamic configuration whose agents maintain the lookup function. */
  private static final int FUNCTION_SINCE = 2;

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
        if (pooler.logins().map(PoolerReport.Logins::readsCatalog).orElse(isOlder(member))) {
          return GRANT;
        }
        isComplete &= pooler.logins().isPresent();
      }
    }
    return isComplete ? REVOKE : KEEP;
  }

  /** Whether its agent knows nothing of the lookup function. */
  public static boolean isOlder(MemberStatus member) {
    return member.ability().flatMap(Ability::configVersion).orElse(0) < FUNCTION_SINCE;
  }
}
