package dev.matriarch.protocol.operator;

import static dev.matriarch.protocol.operator.RestartPolicy.obstacle;
import static dev.matriarch.protocol.operator.RestartPolicy.obstacleToRebuild;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.RestartRequest.Role;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RestartPolicyTest {
  private static final Conditions NONE = new Conditions(Optional.empty(), Optional.empty(), false);
  private static final MemberStatus REPLICA = member("a", true);
  private static final MemberStatus LEADER = member("b", true);

  private static MemberStatus member(String name, boolean postgres) {
    return StatusBuilder.standby(new NodeId(name), 1)
        .streaming()
        .postgres(Optional.of(new Endpoint("10.0.0.1", 5432)).filter(_ -> postgres))
        .build()
        .withServerVersion(Optional.of(170_002));
  }

  @Test
  void eachConditionThatIsThereHasToHold() {
    assertThat(obstacle(NONE, REPLICA, false)).isEmpty();
    var replica = new Conditions(Optional.of(Role.REPLICA), Optional.empty(), false);
    var primary = new Conditions(Optional.of(Role.PRIMARY), Optional.empty(), false);
    assertThat(obstacle(replica, REPLICA, false)).isEmpty();
    assertThat(obstacle(primary, REPLICA, false)).isPresent();
    assertThat(obstacle(olderThan(170_003), REPLICA, false)).isEmpty();
    assertThat(obstacle(olderThan(170_002), REPLICA, false)).isPresent();
    assertThat(obstacle(olderThan(170_003), REPLICA.withServerVersion(Optional.empty()), false))
        .isPresent();
    var pending = new Conditions(Optional.empty(), Optional.empty(), true);
    assertThat(obstacle(pending, REPLICA, false)).isPresent();
  }

  @Test
  void theLeaderIsNoReplicaBeforeItsPromotionOrAfterACrash() {
    var replica = new Conditions(Optional.of(Role.REPLICA), Optional.empty(), false);
    assertThat(obstacle(replica, REPLICA, true)).isPresent();
    assertThat(obstacle(replica, REPLICA.withRole(PgRole.DEMOTED), true)).isPresent();
    assertThat(obstacle(NONE, REPLICA.withRole(PgRole.DEMOTED), true)).isEmpty();
  }

  @Test
  void aGoodStandbyIsNotReplacedByACloneOfADamagedLeader() {
    var damage = Optional.of(List.of(ConditionCode.DAMAGED_PAGES.of("has read such pages")));
    var leader = Optional.of(LEADER.withConditions(damage));
    assertThat(obstacleToRebuild(REPLICA, leader, false, false).orElseThrow().toString())
        .contains("b has damaged pages");
    assertThat(obstacleToRebuild(REPLICA, leader, false, true)).isEmpty();
    assertThat(obstacleToRebuild(REPLICA.withConditions(damage), leader, false, false)).isEmpty();
    var stopped =
        StatusBuilder.standby(REPLICA.node(), 1)
            .replication(Optional.empty())
            .postgres(REPLICA.postgres())
            .build();
    assertThat(obstacleToRebuild(stopped, leader, false, false)).isEmpty();
  }

  @Test
  void theRefusalsThatCommandsHandleHaveCodes() {
    assertThat(obstacle(olderThan(170_002), REPLICA, false).flatMap(OperatorAnswer::code))
        .contains("conditions_not_met");
    assertThat(
            obstacleToRebuild(REPLICA, Optional.of(LEADER), true, false)
                .flatMap(OperatorAnswer::code))
        .contains("clone_in_progress");
  }

  private static Conditions olderThan(int version) {
    return new Conditions(Optional.empty(), Optional.of(version), false);
  }

  @Test
  void aWitnessHasNothingToRestartOrToCopy() {
    var witness = member("c", false);
    assertThat(obstacle(NONE, witness, false)).isPresent();
    assertThat(obstacleToRebuild(witness, Optional.of(LEADER), false, true)).isPresent();
  }

  @Test
  void dataAreCopiedFromALeaderThatIsAnother() {
    assertThat(obstacleToRebuild(REPLICA, Optional.of(LEADER), false, false)).isEmpty();
    assertThat(obstacleToRebuild(REPLICA, Optional.empty(), false, true)).isPresent();
    assertThat(obstacleToRebuild(LEADER, Optional.of(LEADER), false, true)).isPresent();
    assertThat(obstacleToRebuild(REPLICA, Optional.of(LEADER), true, false)).isPresent();
    assertThat(obstacleToRebuild(REPLICA, Optional.of(LEADER), true, true)).isEmpty();
  }
}
