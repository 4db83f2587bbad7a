package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.slot.SlotNames;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Checks a change of the member list on the leader. The election checks the quorum again when it
 * proposes the change.
 *
 * @param running the members whose agents are reachable, including the leader
 * @param announced the address that each agent last sent with its status
 */
public record MemberPolicy(
    ClusterRecord record,
    KnownMembers known,
    Set<NodeId> running,
    Map<NodeId, Endpoint> announced) {

  /** The refusal, or empty if the change may be proposed. {@code BUSY} may pass within seconds. */
  public Optional<OperatorAnswer> obstacle(MemberRequest request) {
    return (request.kind() == Kind.ADD ? notAddable(request) : notSpare(request))
        .or(() -> clash(request))
        .map(OperatorAnswer::notPossible)
        .or(() -> stillRunning(request));
  }

  public RecordChange.SetMember change(MemberRequest request) {
    var address =
        request
            .address()
            .or(() -> addressOf(request.member()))
            .filter(_ -> request.kind() != Kind.REMOVE);
    return known.change(request.member(), address, record.term());
  }

  /**
   * The members after the change. The dry run of a repeated removal adds the removed member, at its
   * last address, which the command needs for its remaining steps.
   */
  public Map<NodeId, Endpoint> members(MemberRequest request) {
    var members = new TreeMap<>(change(request).list().addresses());
    removedFrom(request)
        .filter(_ -> request.dryRun())
        .ifPresent(it -> members.put(request.member(), it));
    return members;
  }

  /** The member's last address, if the request repeats its removal. */
  private Optional<Endpoint> removedFrom(MemberRequest request) {
    return Optional.ofNullable(known.list().former().get(request.member()))
        .filter(_ -> request.kind() == Kind.REMOVE && known.list().hasRemoved(request.member()))
        .map(List::getLast);
  }

  /** An addition can be repeated until the member has joined. */
  private Optional<String> notAddable(MemberRequest request) {
    var member = request.member();
    var listed = addressOf(member);
    if (listed.isPresent()
        && (!listed.equals(request.address()) || record.voterNodes().contains(member))) {
      return Optional.of(
          "%s is already a member, at %s. Choose another name, or use `matriarch member replace`."
              .formatted(member, listed.get()));
    }
    // A majority of empty hosts that cannot reach the others would bootstrap a second cluster.
    var pending =
        known.members().keySet().stream()
            .filter(it -> !it.equals(member) && !record.voterNodes().contains(it))
            .toList();
    return pending.size() < record.voterNodes().size()
        ? Optional.empty()
        : Optional.of(
            "most members would not have joined yet. First start or remove %s."
                .formatted(names(pending)));
  }

  private Optional<String> notSpare(MemberRequest request) {
    var member = request.member();
    if (addressOf(member).isEmpty()
        && !record.voterNodes().contains(member)
        && removedFrom(request).isEmpty()) {
      return Optional.of(
          "member \"%s\" does not exist. Members: %s."
              .formatted(member, names(known.members().keySet())));
    }
    if (member.equals(known.self())) {
      return Optional.of("%s is the leader. Switch over first.".formatted(member));
    }
    var others = new TreeSet<>(running);
    others.remove(member);
    others.retainAll(record.voterNodes());
    return record.isMajority(others)
        ? Optional.empty()
        : Optional.of(
            ("without %s the cluster would have no quorum (%d of %d voting members reachable, %d"
                    + " required). First start or remove the unreachable members, or add one.")
                .formatted(
                    member,
                    others.size(),
                    record.voters().stores().size(),
                    record.voters().majority()));
  }

  private Optional<String> clash(MemberRequest request) {
    var member = request.member();
    if (request.kind() == Kind.REPLACE && change(request).removes()) {
      return Optional.of("the address of %s is not known. Specify it.".formatted(member));
    }
    return clash(request, known.members().keySet(), known.members());
  }

  /** Whether another member has the address, or would have the same replication slot. */
  static Optional<String> clash(
      MemberRequest request, Set<NodeId> members, Map<NodeId, Endpoint> addresses) {
    var member = request.member();
    for (var other : members) {
      if (other.equals(member) || request.address().isEmpty()) {
        continue;
      }
      if (request.address().get().equals(addresses.get(other))) {
        return Optional.of(
            "%s is the address of %s. Each member needs its own."
                .formatted(request.address().get(), other));
      }
      if (SlotNames.of(other).equals(SlotNames.of(member))) {
        return Optional.of(
            "%s and %s would use the same replication slot. Choose another name."
                .formatted(member, other));
      }
    }
    return Optional.empty();
  }

  private Optional<OperatorAnswer> stillRunning(MemberRequest request) {
    var member = request.member();
    var hasArrived =
        request.kind() != Kind.REPLACE
            && request.address().filter(it -> it.equals(announced.get(member))).isPresent();
    return running.contains(member) && !hasArrived
        ? Optional.of(
            new OperatorAnswer(
                Result.BUSY, "the agent of %s is running. Stop it first.".formatted(member)))
        : Optional.empty();
  }

  /** What the operator is told once the election has decided. */
  public static OperatorAnswer answer(
      NodeId member, ElectionEffect.Verdict verdict, OperatorAnswer done) {
    return switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ -> done;
      case ElectionEffect.Verdict.Refused(var why) ->
          new OperatorAnswer(Result.BUSY, "could not change member %s: %s".formatted(member, why));
      case ElectionEffect.Verdict.Unknown(var why) ->
          new OperatorAnswer(
              Result.UNKNOWN,
              "could not confirm the change of member %s: %s. Repeat the command."
                  .formatted(member, why));
    };
  }

  private Optional<Endpoint> addressOf(NodeId member) {
    return Optional.ofNullable(known.members().get(member));
  }

  static String names(Collection<NodeId> nodes) {
    return nodes.stream().map(NodeId::value).collect(Collectors.joining(", "));
  }
}
