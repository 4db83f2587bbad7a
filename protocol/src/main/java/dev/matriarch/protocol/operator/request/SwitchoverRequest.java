package dev.matriarch.protocol.operator.request;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.NodeId;
import java.util.Optional;

/**
 * Requests a switchover or a manual failover.
 *
 * @param leader the expected current leader; empty to accept any leader, or none
 * @param candidate the successor; empty to choose the best candidate
 * @param skipsFetch whether a {@link #forced} member is promoted without the WAL of other members
 * @param site where the best candidate is chosen; empty for any, and ignored with a candidate
 */
public record SwitchoverRequest(
    Kind kind,
    Optional<NodeId> leader,
    Optional<NodeId> candidate,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean skipsFetch,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> site)
    implements OperatorRequest {
  public SwitchoverRequest(Kind kind, Optional<NodeId> leader, Optional<NodeId> candidate) {
    this(kind, leader, candidate, false, Optional.empty());
  }

  /** The member that a manual failover makes the leader if the cluster has none. */
  public Optional<NodeId> forced() {
    return candidate.filter(_ -> kind == Kind.FAILOVER && leader.isEmpty());
  }

  /** The kind of request, with Patroni's wording. */
  public enum Kind {
    /** From a healthy leader to a member that loses nothing. */
    SWITCHOVER("switchover", "switched over"),

    /** To a named member, which need not be synchronous; there may be no leader. */
    FAILOVER("failover", "failed over");

    private final String noun;
    private final String participle;

    Kind(String noun, String participle) {
      this.noun = noun;
      this.participle = participle;
    }

    public String noun() {
      return noun;
    }

    public String participle() {
      return participle;
    }

    public String title() {
      return capital(noun);
    }

    public static String capital(String text) {
      return Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }
  }
}
