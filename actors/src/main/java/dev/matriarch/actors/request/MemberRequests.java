package dev.matriarch.actors.request;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.EtcdMemberPolicy;
import dev.matriarch.protocol.operator.LastStandby;
import dev.matriarch.protocol.operator.MemberPolicy;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RemovalPolicy;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Carries out changes of the membership on the leader.
 *
 * @param certified see {@link NodeView#allMembers(Set)}
 * @param propose submits a change, and reports a verdict in any case
 */
public record MemberRequests(
    AddressBook book,
    NodeView view,
    Set<NodeId> certified,
    BiConsumer<RecordChange, Consumer<Verdict>> propose) {

  /** On success the answer is a JSON object with the resulting members and their addresses. */
  public void change(MemberRequest request, Consumer<OperatorAnswer> reply) {
    var record = view.record().filter(it -> view.holdsLease() && it.systemIdentifier().isPresent());
    if (record.isEmpty()) {
      reply.accept(
          OperatorAnswer.notPossible(
              "this member is not the leader of an initialized cluster. Check `matriarch list`."));
      return;
    }
    if (record.get().usesEtcd()) {
      var policy = new EtcdMemberPolicy(view, certified);
      reply.accept(
          policy
              .obstacle(request)
              .or(() -> lastStandby(request))
              .or(() -> routingClash(request))
              .orElseGet(() -> done(policy.members(request))));
      return;
    }
    var running =
        view.allMembers().stream()
            .filter(it -> view.statusIfReachable(it).isPresent())
            .collect(Collectors.toSet());
    var policy = new MemberPolicy(record.get(), book.known(), running, book.announced());
    var change = policy.change(request);
    var done = done(policy.members(request));
    policy
        .obstacle(request)
        .or(() -> lastStandby(request))
        .or(() -> routingClash(request))
        .or(() -> Optional.of(done).filter(_ -> request.dryRun()))
        .ifPresentOrElse(
            reply,
            () ->
                propose.accept(
                    change, it -> reply.accept(MemberPolicy.answer(request.member(), it, done))));
  }

  private Optional<OperatorAnswer> lastStandby(MemberRequest request) {
    return request.kind() == MemberRequest.Kind.REMOVE
        ? lastStandby(request.member())
        : Optional.empty();
  }

  private Optional<OperatorAnswer> lastStandby(NodeId member) {
    return new LastStandby(view).ofRemoval(member).map(OperatorAnswer::notPossible);
  }

  private Optional<OperatorAnswer> routingClash(MemberRequest request) {
    return request
        .address()
        .flatMap(it -> RoutingKeys.clash(view.settings().routing(), it.host()))
        .map(OperatorAnswer::notPossible);
  }

  private static OperatorAnswer done(Map<NodeId, Endpoint> addresses) {
    var members = JsonNodeFactory.instance.objectNode();
    addresses.forEach((node, address) -> members.put(node.value(), address.format()));
    return new OperatorAnswer(OperatorAnswer.Result.DONE, members.toString());
  }

  /**
   * Revokes a vote. It also removes the member from the member list, which no edit of a file could
   * do.
   */
  public void remove(NodeId member, Consumer<OperatorAnswer> reply) {
    var obstacle = RemovalPolicy.obstacle(member, view).or(() -> lastStandby(member));
    if (obstacle.isPresent()) {
      reply.accept(obstacle.get());
      return;
    }
    var known = book.known();
    propose.accept(
        known.list().addresses().containsKey(member)
            ? known.change(member, Optional.empty(), view.record().orElseThrow().term())
            : new RecordChange.RemoveVoter(member),
        it -> reply.accept(RemovalPolicy.answer(member, it)));
  }
}
