package dev.matriarch.protocol.election.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaderContactTest {
  private static final Duration SUSPICION = Duration.ofMillis(500);
  private final LeaderContact fresh =
      LeaderContact.since(at(0)).heard(at(100), Optional.empty(), SUSPICION);

  @Test
  void aLeaderIsLostAfterTheSuspicionTime() {
    assertThat(isLost(fresh, at(599))).isFalse();
    assertThat(isLost(fresh, at(600))).isTrue();
  }

  @Test
  void theTimeoutGrowsToOneAndAHalfTimesTheWidestHeartbeatGap() {
    var rough = heard(fresh, 500);
    assertThat(isLost(rough, at(500 + 599))).isFalse();
    assertThat(isLost(rough, at(500 + 600))).isTrue();
  }

  @Test
  void graduallyWideningGapsCauseNoSuspicion() {
    var starved = fresh;
    for (var gap = 450; gap < 2_000; gap += gap * 2 / 5) {
      var end = starved.lastAt().plusMillis(gap);
      assertThat(isLost(starved, end)).as("after %d ms", gap).isFalse();
      starved = starved.heard(end, Optional.empty(), SUSPICION);
    }
  }

  @Test
  void repeatedLongGapsCauseOnlyAFewSuspicions() {
    var starved = fresh;
    var alarms = 0;
    for (var ms = 100 + 1_300; ms < 60_000; ms += 1_300) {
      alarms += isLost(starved, at(ms)) ? 1 : 0;
      starved = heard(starved, ms);
    }
    assertThat(alarms).isEqualTo(3);
  }

  @Test
  void theTimeoutGrowsToAtMostFourTimesTheSuspicionTime() {
    var rough = fresh;
    for (var ms = 60_000; ms <= 300_000; ms += 60_000) {
      rough = heard(rough, ms);
    }
    assertThat(isLost(rough, at(301_999))).isFalse();
    assertThat(isLost(rough, at(302_000))).isTrue();
  }

  @Test
  void anOutageCountsAsAGapNoLongerThanTheTimeout() {
    var healed = heard(fresh, 8_100);
    assertThat(isLost(healed, at(8_100 + 749))).isFalse();
    assertThat(isLost(healed, at(8_100 + 750))).isTrue();
  }

  @Test
  void anOutageIsForgottenThreeSecondsAfterItsEnd() {
    var healed = heard(fresh, 8_100);
    for (var ms = 8_200; ms <= 11_100; ms += 100) {
      healed = heard(healed, ms);
    }
    assertThat(isLost(healed, at(11_599))).isFalse();
    assertThat(isLost(healed, at(11_600))).isTrue();
  }

  @Test
  void theTimeoutReturnsToNormalAfterRegularHeartbeats() {
    var leaderContact = heard(heard(heard(fresh, 590), 1_290), 2_290);
    assertThat(isLost(leaderContact, at(2_290 + 1_499))).isFalse();
    for (var ms = 2_390; ms <= 12_290; ms += 100) {
      leaderContact = heard(leaderContact, ms);
    }
    assertThat(isLost(leaderContact, at(12_790))).isTrue();
  }

  @Test
  void theTimeWithoutALeaderDoesNotExtendTheTimeout() {
    var next = fresh.withNewLeader(at(9_000)).heard(at(9_100), Optional.empty(), SUSPICION);
    assertThat(isLost(next, at(9_600))).isTrue();
  }

  @Test
  void theTimeSinceStartupDoesNotExtendTheTimeout() {
    var first = LeaderContact.since(at(0)).heard(at(1_500), Optional.empty(), SUSPICION);
    assertThat(isLost(first, at(2_000))).isTrue();
  }

  private static boolean isLost(LeaderContact contact, Duration now) {
    return now.minus(contact.lastAt()).compareTo(contact.timeout(SUSPICION)) >= 0;
  }

  private static LeaderContact heard(LeaderContact leaderContact, long ms) {
    return leaderContact.heard(at(ms), Optional.empty(), SUSPICION);
  }

  private static Duration at(long ms) {
    return Duration.ofMillis(ms);
  }
}
