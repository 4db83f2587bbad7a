package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.EtcdMemberPolicy;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EtcdMemberPolicyTest {
  private static final NodeId D = new NodeId("d");

  private final Members members = Members.healthy().withEtcd();
  private final Set<NodeId> certified = new HashSet<>(Set.of(A, B, C));

  private static MemberRequest request(Kind kind, NodeId member, String host) {
    var address = Optional.of(host).filter(it -> !it.isEmpty());
    return new MemberRequest(
        kind, member, address.map(it -> new Endpoint(it + ".example.com", 7400)), false);
  }

  private EtcdMemberPolicy policy() {
    return new EtcdMemberPolicy(members.view(), certified);
  }

  private String obstacle(Kind kind, NodeId member, String host) {
    return policy().obstacle(request(kind, member, host)).map(OperatorAnswer::text).orElse("");
  }

  @Test
  void anAdditionNeedsItsOwnNameAndAddressAndCanBeRepeated() {
    members.quiet(C).silent(C);
    certified.add(D);

    assertThat(obstacle(Kind.ADD, D, "d")).isEmpty();
    assertThat(policy().members(request(Kind.ADD, D, "d"))).containsOnlyKeys(A, B, D);
    assertThat(obstacle(Kind.ADD, B, "d")).contains("b is already a member");
    assertThat(obstacle(Kind.ADD, C, "d")).contains("c is already a member");
    assertThat(obstacle(Kind.ADD, D, "b")).contains("is the address of b");
    assertThat(obstacle(Kind.ADD, new NodeId("C"), "d")).contains("same replication slot");
  }

  @Test
  void aRegisteredMemberIsNeitherReplacedMovedNorRemoved() {
    for (var kind : Set.of(Kind.REPLACE, Kind.SET_ADDRESS, Kind.REMOVE)) {
      assertThat(policy().obstacle(request(kind, B, "d")).map(OperatorAnswer::result))
          .contains(OperatorAnswer.Result.BUSY);
      assertThat(obstacle(kind, A, "d")).contains("is the leader");
      assertThat(obstacle(kind, D, "d")).contains("is not known. Members: a, b, c.");
    }
    assertThat(obstacle(Kind.SET_ADDRESS, B, "b")).isEmpty();
  }

  @Test
  void aReplacementKeepsTheLastAddress() {
    members.quiet(C).silent(C);

    assertThat(obstacle(Kind.REPLACE, C, "")).isEmpty();
    assertThat(policy().members(request(Kind.REPLACE, C, "")))
        .containsEntry(C, new Endpoint("c.example.com", 7400));
  }

  @Test
  void aMemberThatThisLeaderHasNeverSeenIsKnownByItsCertificate() {
    members.silent(C);

    assertThat(obstacle(Kind.REPLACE, C, "")).contains("the address of c is not known");
    assertThat(obstacle(Kind.REPLACE, C, "d")).isEmpty();
    assertThat(obstacle(Kind.REMOVE, C, "")).isEmpty();
    assertThat(policy().members(request(Kind.REMOVE, C, ""))).containsOnlyKeys(A, B);
  }

  @Test
  void theNameOfARemovedMemberCanBeUsedAgain() {
    members.quiet(C).silent(C);
    certified.remove(C);

    assertThat(obstacle(Kind.ADD, C, "c")).isEmpty();
  }
}
