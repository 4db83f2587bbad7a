package dev.matriarch.protocol.operator;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.DynamicSettingsBuilder;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.MemberStatusBuilder;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LastStandbyTest {
  private final Members members = Members.healthy().set(Optional.of(Members.set(2, A, B, C)));
  private final DynamicSettingsBuilder settings =
      DynamicSettings.builder().synchronous(policy(Strictness.AFTER_FIRST_STANDBY));

  @Test
  void oneOfTwoStreamingStandbysMayGo() {
    assertThat(rule().ofAbsence(B)).isEmpty();
    assertThat(rule().ofRestart(B)).isEmpty();
    assertThat(rule().ofRemoval(B)).isEmpty();
  }

  @Test
  void theLastOneStaysWhileTheOtherIsDown() {
    members.silent(C);

    assertThat(rule().ofAbsence(B).orElseThrow())
        .contains("b is the last synchronous standby", "synchronous_mode_strict=false");
    assertThat(rule().ofRestart(B)).isPresent();
    assertThat(rule().ofRestart(A)).isEmpty();
    assertThat(rule().ofRemoval(C)).isEmpty();
  }

  @Test
  void maintenanceCountsBeforeTheMemberHasAppliedIt() {
    settings.maintenance(Set.of(C));

    assertThat(rule().ofAbsence(B)).isPresent();
    assertThat(rule().ofRestart(B)).isPresent();
    assertThat(rule().ofAbsence(C)).isEmpty();
  }

  @Test
  void aStandbyThatIsNotStreamingMayBeRepaired() {
    members.silent(C).hears(server(B).build());

    assertThat(rule().ofAbsence(B)).isEmpty();
  }

  @Test
  void theOnlyPossibleStandbyMayRestartButNotLeave() {
    var noSync = server(C).tags(new Tags(Map.of("nosync", true)));
    var witness = MemberStatus.builder(C);
    for (var other : List.of(noSync.replicationState(Optional.of("streaming")), witness)) {
      members.hears(other.build());

      assertThat(rule().ofRestart(B)).isEmpty();
      assertThat(rule().ofAbsence(B)).isPresent();
      assertThat(rule().ofRemoval(B)).isPresent();
    }
  }

  @Test
  void aPauseLeavesItToTheOperator() {
    members.silent(C);
    settings.pause(true);

    assertThat(rule().ofAbsence(B)).isEmpty();
  }

  @Test
  void nothingIsRefusedIfCommitsWouldNotWait() {
    members.silent(C);
    settings.synchronous(policy(Strictness.OFF));

    assertThat(rule().ofAbsence(B)).isEmpty();
  }

  private LastStandby rule() {
    return new LastStandby(members.view(), settings.build());
  }

  private static MemberStatusBuilder server(NodeId node) {
    return MemberStatus.builder(node).postgres(Optional.of(new Endpoint("host", 5432)));
  }

  private static SyncPolicy policy(Strictness strictness) {
    return new SyncPolicy(SyncMode.QUORUM, false, 1, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD)
        .with(strictness);
  }
}
