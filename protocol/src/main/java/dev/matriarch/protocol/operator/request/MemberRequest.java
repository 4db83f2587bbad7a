package dev.matriarch.protocol.operator.request;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.util.Locale;
import java.util.Optional;

/**
 * Asks the leader to change the member list.
 *
 * @param address of the member's agent; empty for a removal, and for a replacement at the same
 *     address
 * @param dryRun whether only to check the request
 */
public record MemberRequest(Kind kind, NodeId member, Optional<Endpoint> address, boolean dryRun)
    implements OperatorRequest {
  public enum Kind {
    ADD,
    REPLACE,
    SET_ADDRESS,
    REMOVE;

    /** The name of the command, and of the action in the REST API. */
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
