package dev.matriarch.protocol.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The synchronous setting with which a crashed primary restarts. */
class SyncPolicyTest {
  private static final NodeId LEADER = new NodeId("a");
  private static final Incarnation A = new Incarnation(LEADER, 7);
  private static final Incarnation B = new Incarnation(new NodeId("b"), 8);
  private static final SyncSet ALONE = new SyncSet(Set.of(A), 1);
  private static final SyncSet BOTH = new SyncSet(Set.of(A, B), 2);

  private static SyncPolicy policy(SyncMode mode, boolean strict) {
    return new SyncPolicy(mode, strict, 1, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD);
  }

  /** The record that includes b may be chosen after the restart, and b may then be elected. */
  @Test
  void afterARestartCommitsStillWaitForAMemberThatIsBeingAdded() {
    var last = new SyncSetting.Members(BOTH, false);
    assertThat(policy(SyncMode.QUORUM, false).settingAtRestart(LEADER, Optional.of(ALONE), last))
        .isEqualTo(last);
  }

  @Test
  void aSettingThatDoesNotGuaranteeTheRecordIsReplacedAtARestart() {
    var quorum = policy(SyncMode.QUORUM, false);
    assertThat(quorum.settingAtRestart(LEADER, Optional.of(BOTH), new SyncSetting.Unset()))
        .isEqualTo(new SyncSetting.Members(BOTH, false));
  }

  @Test
  void inStrictModeALeaderWithoutAStandbyHoldsCommitsAfterARestart() {
    var strict = policy(SyncMode.QUORUM, true);
    assertThat(strict.settingAtRestart(LEADER, Optional.of(ALONE), new SyncSetting.Unset()))
        .isEqualTo(new SyncSetting.Held());
  }

  @Test
  void inAsynchronousModeTheSettingIsEmptyAfterARestart() {
    var last = new SyncSetting.Members(BOTH, false);
    assertThat(SyncPolicy.ASYNCHRONOUS.settingAtRestart(LEADER, Optional.empty(), last))
        .isEqualTo(new SyncSetting.Unset());
  }
}
