package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A copy of a standby has the member's name, and takes its slot. */
class StandbyCopyTest {
  private static final long SECOND_US = 1_000_000;
  private static final String STRICT = "quorum strict";

  @ParameterizedTest
  @ValueSource(strings = {STRICT, "on strict"})
  void aFailoverLosesNothingAfterTheCopyWasTheOnlyStandby(String policy) {
    failOverBehindACopy(new ScriptedCluster(true), policy);
  }

  @Test
  void withoutTheRuleAFailoverAfterACopyConfirmedLosesCommits() {
    var cluster = new ScriptedCluster(true, Mutation.COPY_TAKEN_FOR_THE_MEMBER);
    assertThatThrownBy(() -> failOverBehindACopy(cluster, STRICT))
        .isInstanceOf(Violation.class)
        .hasMessageContaining("was acknowledged");
  }

  @Test
  void commitsWaitForTheLastMemberOfTheSetUntilItStreamsItself() {
    var cluster = new ScriptedCluster(true);
    var leader = start(cluster, STRICT);
    var copied = cluster.others(leader).getFirst();
    cluster.others(leader).getLast().postgres.faults.cannotConnect = true;
    cluster.pass(5 * SECOND_US);

    leader.postgres.replication.connectCopyOf(copied.postgres.replication);
    cluster.pass(6 * SECOND_US);
    assertThat(acknowledgesFor(cluster, leader, 20)).isFalse();
    assertThat(codes(leader)).contains("foreign_standby");

    leader.postgres.replication.stopCopies();
    assertThat(acknowledgesFor(cluster, leader, 5)).isTrue();
    assertThat(codes(leader)).doesNotContain("foreign_standby");
  }

  @Test
  void withoutStrictModeTheLeaderDoesNotWaitForTheCopyToCatchUp() {
    var cluster = new ScriptedCluster(true);
    var leader = start(cluster, "quorum");
    cluster.others(leader).getLast().postgres.faults.cannotConnect = true;
    cluster.pass(5 * SECOND_US);

    leader.postgres.replication.connectCopyOf(
        cluster.others(leader).getFirst().postgres.replication);
    cluster.pass(12 * SECOND_US);

    assertThat(leader.agent.supervisor().node().syncSet().orElseThrow().members()).hasSize(1);
    assertThat(acknowledgesFor(cluster, leader, 2)).isTrue();
  }

  @Test
  void aStandbyWhoseAgentIsSilentOrCannotQueryItKeepsConfirming() {
    var cluster = new ScriptedCluster(true);
    var leader = start(cluster, STRICT);
    var standby = cluster.others(leader).getFirst();
    cluster.others(leader).getLast().postgres.faults.cannotConnect = true;
    cluster.pass(5 * SECOND_US);

    standby.agent.pause(15 * SECOND_US);
    cluster.pass(10 * SECOND_US);
    assertThat(acknowledgesFor(cluster, leader, 2)).isTrue();

    standby.postgres.faults.logins = Optional.of(LoginFault.REFUSED);
    standby.postgres.faults.sessionLost = true;
    cluster.pass(15 * SECOND_US);
    assertThat(acknowledgesFor(cluster, leader, 2)).isTrue();
    assertThat(codes(leader)).doesNotContain("foreign_standby");
  }

  /** The referee checks the winner. */
  private static void failOverBehindACopy(ScriptedCluster cluster, String policy) {
    var leader = start(cluster, policy);
    var names = leader.postgres.replication.inForce.names();
    var copied =
        cluster.others(leader).stream()
            .filter(it -> names.names(IncarnationName.format(it.postgres.replication.identity())))
            .findFirst()
            .orElseThrow();
    var other = cluster.others(leader, copied).getFirst();
    leader.postgres.replication.connectCopyOf(copied.postgres.replication);
    cluster.pass(8 * SECOND_US);

    other.postgres.faults.cannotConnect = true;
    cluster.pass(5 * SECOND_US);
    leader.crash(600 * SECOND_US);
    other.postgres.faults.cannotConnect = false;

    var next = cluster.await(it -> it != leader && it.postgres.isManagedPrimary());
    assertThat(cluster.world.commits.count()).isPositive();
    assertThat(cluster.world.commits.lackedBy(next)).isEmpty();
  }

  private static ElectionHost start(ScriptedCluster cluster, String policy) {
    cluster.perform("policy " + policy);
    cluster.world.hosts().forEach(ElectionHost::start);
    cluster.pass(10 * SECOND_US);
    cluster.perform("policy " + policy);
    cluster.pass(5 * SECOND_US);
    return cluster.await(it -> it.postgres.isManagedPrimary());
  }

  private static boolean acknowledgesFor(
      ScriptedCluster cluster, ElectionHost leader, int seconds) {
    var before = leader.postgres.replication.acknowledgeable();
    leader.postgres.write(100);
    cluster.pass(seconds * SECOND_US);
    return !leader.postgres.replication.acknowledgeable().equals(before);
  }

  private static List<String> codes(ElectionHost host) {
    return host.agent.supervisor().view().self().conditions().orElse(List.of()).stream()
        .map(Condition::code)
        .toList();
  }
}
