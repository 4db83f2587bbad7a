package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * Checks a change of the members on a leader whose lease is in etcd. There is nothing to propose,
 * because each agent registers itself.
 *
 * @param certified see {@link NodeView#allMembers(Set)}
 */
public record EtcdMemberPolicy(NodeView view, Set<NodeId> certified) {
  /** The refusal, or empty if the command may continue. {@code BUSY} may pass within the ttl. */
  public Optional<OperatorAnswer> obstacle(MemberRequest request) {
    return (request.kind() == Kind.ADD ? notAddable(request) : notSpare(request))
        .or(() -> MemberPolicy.clash(request, view.allMembers(certified), view.registeredAgents()))
        .map(OperatorAnswer::notPossible)
        .or(() -> stillRegistered(request));
  }

  /** The agents that are registered once the change is complete. */
  public SortedMap<NodeId, Endpoint> members(MemberRequest request) {
    var members = view.registeredAgents();
    address(request)
        .filter(_ -> request.kind() != Kind.REMOVE)
        .ifPresentOrElse(
            it -> members.put(request.member(), it), () -> members.remove(request.member()));
    return members;
  }

  /** An addition can be repeated until the member has joined. */
  private Optional<String> notAddable(MemberRequest request) {
    var member = request.member();
    var isDown = view.unreachable().containsKey(member) && certified.contains(member);
    return Optional.of(
            "%s is already a member. Choose another name, or use `matriarch member replace`."
                .formatted(member))
        .filter(_ -> isDown || view.members().containsKey(member));
  }

  private Optional<String> notSpare(MemberRequest request) {
    var member = request.member();
    var known = view.allMembers(certified);
    if (!known.contains(member) && !view.unreachable().containsKey(member)) {
      return Optional.of(
          "member \"%s\" is not known. Members: %s.".formatted(member, MemberPolicy.names(known)));
    }
    if (member.equals(view.self().node())) {
      return Optional.of("%s is the leader. Switch over first.".formatted(member));
    }
    return Optional.of("the address of %s is not known. Specify it.".formatted(member))
        .filter(_ -> request.kind() == Kind.REPLACE && address(request).isEmpty());
  }

  private Optional<OperatorAnswer> stillRegistered(MemberRequest request) {
    var member = request.member();
    var hasArrived =
        request.kind() == Kind.SET_ADDRESS && request.address().equals(lastAddress(member));
    return Optional.of(
            new OperatorAnswer(
                Result.BUSY,
                "the agent of %s is registered in etcd. Stop it first.".formatted(member)))
        .filter(_ -> view.members().containsKey(member) && !hasArrived);
  }

  private Optional<Endpoint> address(MemberRequest request) {
    return request.address().or(() -> lastAddress(request.member()));
  }

  private Optional<Endpoint> lastAddress(NodeId member) {
    return Optional.ofNullable(view.members().get(member))
        .or(() -> Optional.ofNullable(view.unreachable().get(member)).flatMap(Silence::last))
        .flatMap(MemberStatus::agentAddress);
  }
}
