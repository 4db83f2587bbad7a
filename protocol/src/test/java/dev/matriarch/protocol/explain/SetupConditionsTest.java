package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.status.ClusterVersion;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.MemberStatusBuilder;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What a cluster reports while its hosts are being installed. */
class SetupConditionsTest {
  private static List<Condition> conditions(Members members) {
    var limits = new Explanation.Limits(100, SyncPolicy.ASYNCHRONOUS);
    return ClusterConditions.of(members.view(), limits, NOW);
  }

  private static One waiting(NodeId node) {
    var one = new One(node).empty();
    one.conditions =
        Optional.of(List.of(ConditionCode.DATA_REJECTED.of("waiting").withSubject("adoption")));
    return one;
  }

  @Test
  void emptyMembersThatWaitForTheAdoptedServerRaiseNoAlarm() {
    var members = Members.withoutPrimary().silent(C).hears(waiting(A)).hears(waiting(B));
    members.self = waiting(A);
    members.founded = false;

    assertThat(conditions(members))
        .noneMatch(it -> it.severity() == Severity.ALARM || it.has(ConditionCode.NOT_REPLICATING))
        .anyMatch(it -> it.has(ConditionCode.NO_LEADER));
    assertThat(conditions(members.hears(new One(C).stopped())))
        .anyMatch(it -> it.has(ConditionCode.NO_LEADER) && it.severity() == Severity.ALARM);
  }

  @Test
  void oneRestartIsAdvisedAsInstallDoesAndSeveralAreRolling() {
    var members = Members.healthy();
    members.heard.put(B, server(B, Members.SYSTEM, 15).pendingRestart(true).build());
    assertThat(conditions(members))
        .flatMap(it -> it.advice().stream().toList())
        .contains("Run: matriarch restart main b");

    members.heard.put(C, server(C, Members.SYSTEM, 15).pendingRestart(true).build());
    assertThat(conditions(members))
        .flatMap(it -> it.advice().stream().toList())
        .contains("Run: matriarch restart --rolling --pending");
  }

  @Test
  void aLoweredLimitWaitsForTheLeadersRestart() {
    assertThat(adviceForStandby("50"))
        .isEqualTo(
            "A lower limit applies only after the leader a has been restarted. Run: matriarch"
                + " restart --rolling --pending");
    assertThat(adviceForStandby("200")).isEqualTo("Run: matriarch restart --rolling --pending");
  }

  private static String adviceForStandby(String maxConnections) {
    var members = Members.healthy();
    var change = List.of(new PendingParameter("max_connections", "100", maxConnections));
    members.heard.replaceAll(
        (_, it) -> it.withPendingRestart(true).withPendingParameters(Optional.of(change)));
    return conditions(members).stream()
        .filter(it -> it.has(ConditionCode.RESTART_PENDING) && it.member().equals(Optional.of(B)))
        .findFirst()
        .flatMap(Condition::advice)
        .orElseThrow();
  }

  @Test
  void onlyAServerWithTheClustersDataDeterminesTheVersion() {
    var members = Members.healthy().silent(C);
    members.heard.put(A, server(A, "another", 17).build());
    members.heard.put(B, server(B, Members.SYSTEM, 15).build());

    assertThat(ClusterVersion.major(members.view())).contains(15);
    assertThat(ClusterVersion.major(members.silent(B).view())).isEmpty();
  }

  private static MemberStatusBuilder server(NodeId node, String identifier, int major) {
    return MemberStatus.builder(node)
        .systemIdentifier(Optional.of(identifier))
        .serverVersion(Optional.of(major * 10_000 + 4));
  }
}
