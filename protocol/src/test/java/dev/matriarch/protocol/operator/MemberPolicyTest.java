package dev.matriarch.protocol.operator;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.Bench;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.record.KnownMembers;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemberPolicyTest {
  private KnownMembers known = Bench.known(A);
  private final Set<NodeId> running = new HashSet<>(Set.of(A, B, C));
  private final Map<NodeId, Endpoint> announced = new HashMap<>(known.file());

  /** The refusal; an accepted change is applied. */
  private String ask(Kind kind, String name, String host) {
    var request =
        new MemberRequest(
            kind,
            new NodeId(name),
            Optional.of(host).filter(it -> !it.isEmpty()).map(it -> new Endpoint(it, 7400)),
            false);
    var policy = new MemberPolicy(Bench.record(5, A, 3), known, running, announced);
    var refusal = policy.obstacle(request);
    if (refusal.isEmpty()) {
      known = known.withChosen(policy.change(request).list());
    }
    return refusal.map(OperatorAnswer::text).orElse("");
  }

  @Test
  void aNewMemberNeedsItsOwnNameAddressAndSlot() {
    assertThat(ask(Kind.ADD, "b", "d")).contains("already a member");
    assertThat(ask(Kind.ADD, "d", "b")).contains("is the address of b");
    assertThat(ask(Kind.ADD, "B", "d")).contains("same replication slot");
    assertThat(ask(Kind.ADD, "d", "d")).isEmpty();
    assertThat(ask(Kind.ADD, "d", "d")).as("repeated").isEmpty();
  }

  @Test
  void emptyHostsNeverBecomeAMajority() {
    Stream.of("d", "e", "f").forEach(it -> assertThat(ask(Kind.ADD, it, it)).isEmpty());
    assertThat(ask(Kind.ADD, "g", "g")).contains("First start or remove d, e, f");
  }

  @Test
  void theOperatorIsNotAskedToStopAMemberThatTheQuorumNeeds() {
    assertThat(ask(Kind.REMOVE, "a", "")).contains("is the leader");
    assertThat(ask(Kind.REMOVE, "x", "")).contains("does not exist");
    assertThat(ask(Kind.REPLACE, "b", "")).contains("Stop it first");
    running.remove(C);
    assertThat(ask(Kind.REMOVE, "b", "")).contains("no quorum");
    assertThat(ask(Kind.SET_ADDRESS, "b", "d")).contains("no quorum");
    assertThat(ask(Kind.REPLACE, "c", "")).isEmpty();
  }

  @Test
  void aRemovalCanBeRepeatedAndTheDryRunNamesTheLastAddress() {
    var member = new NodeId("d");
    assertThat(ask(Kind.ADD, "d", "first")).isEmpty();
    assertThat(ask(Kind.SET_ADDRESS, "d", "last")).isEmpty();
    assertThat(dryRunOfRemoval(member)).containsOnlyKeys(A, B, C);
    assertThat(ask(Kind.REMOVE, "d", "")).isEmpty();

    assertThat(ask(Kind.REMOVE, "d", "")).as("repeated").isEmpty();
    assertThat(dryRunOfRemoval(member)).containsEntry(member, new Endpoint("last", 7400));
    assertThat(ask(Kind.REPLACE, "d", "last")).contains("does not exist");
    assertThat(known.members()).containsOnlyKeys(A, B, C);
  }

  private Map<NodeId, Endpoint> dryRunOfRemoval(NodeId member) {
    return new MemberPolicy(Bench.record(5, A, 3), known, running, announced)
        .members(new MemberRequest(Kind.REMOVE, member, Optional.empty(), true));
  }
}
