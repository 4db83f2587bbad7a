package dev.matriarch.protocol.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RotationPolicyTest {
  private static String obstacle(Members members, Duration now) {
    return RotationPolicy.obstacle(
            members.view(),
            Set.of(Members.A, Members.B, Members.C),
            List.of(Account.SUPERUSER),
            now)
        .orElse("");
  }

  @Test
  void aRotationNeedsTheLeaseAndAMajority() {
    var members = Members.healthy().quiet(Members.B);
    assertThat(obstacle(members, Members.NOW)).isEmpty();
    assertThat(obstacle(members, members.leaseUntil)).contains("no longer the leader");
    assertThat(obstacle(members.quiet(Members.C), Members.NOW)).contains("majority");
  }

  @Test
  void anotherVersionIsRefusedEvenIfThatMemberIsDown() {
    var members = Members.healthy().hears(new Members.One(Members.B).version("0.0.9"));
    assertThat(obstacle(members, Members.NOW)).contains("b runs version 0.0.9");
    assertThat(obstacle(members.quiet(Members.B).silent(Members.B), Members.NOW))
        .contains("Upgrade all agents");
  }

  @Test
  void withEtcdTheMajorityCountsMembersThatHaveLostTheirKey() {
    var members = Members.healthy().withEtcd().silent(Members.B);

    assertThat(obstacle(members, Members.NOW)).isEmpty();
    assertThat(RotationPolicy.reachable(members.view())).containsExactly(Members.A, Members.C);
    assertThat(obstacle(members.silent(Members.C), Members.NOW)).contains("Start or remove b, c.");
  }

  @Test
  void aPatroniMemberPreventsARotation() {
    var members = Members.healthy().withEtcd().hears(new Members.One(Members.B).patroni("4.1.4"));

    assertThat(obstacle(members, Members.NOW)).contains("b runs version 4.1.4");
  }

  @Test
  void rolesAreLeftAloneInAPause() {
    var members = Members.healthy();
    members.paused = true;
    assertThat(obstacle(members, Members.NOW)).contains("paused");
  }
}
