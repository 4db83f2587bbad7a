package dev.matriarch.protocol.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.ScheduleRules.Verdict;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScheduleRulesTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final String AT = "2027-03-14T02:00:00+01:00";
  private static final Instant DUE = Instant.parse("2027-03-14T01:00:00Z");
  private static final Instant LAST = DUE.plus(ScheduleRules.TOLERANCE);
  private static final ScheduledSwitchover FROM_A = new ScheduledSwitchover(AT, A, Optional.of(B));

  private static void dropped(Verdict verdict, String why) {
    assertThat(verdict)
        .isInstanceOfSatisfying(Verdict.Drop.class, it -> assertThat(it.why()).contains(why));
  }

  @Test
  void aSwitchoverIsDueFromItsTimeOnUntilTheToleranceIsOver() {
    assertThat(ScheduleRules.judge(FROM_A, A, false, DUE.minusNanos(1)))
        .isEqualTo(new Verdict.Wait());
    assertThat(ScheduleRules.judge(FROM_A, A, false, DUE)).isEqualTo(new Verdict.CarryOut());
    assertThat(ScheduleRules.judge(FROM_A, A, false, LAST)).isEqualTo(new Verdict.CarryOut());
    dropped(ScheduleRules.judge(FROM_A, A, false, LAST.plusNanos(1)), "30 s overdue");
  }

  @Test
  void theLeaderAndThePauseAreCheckedOnlyWhenTheSwitchoverIsDue() {
    assertThat(ScheduleRules.judge(FROM_A, B, true, DUE.minusSeconds(1)))
        .isEqualTo(new Verdict.Wait());
    dropped(ScheduleRules.judge(FROM_A, B, false, DUE), "the leader is b, not a");
    dropped(ScheduleRules.judge(FROM_A, A, true, DUE), "paused");
  }

  @Test
  void aRestartIsDueInTheSameWay() {
    var none = new Conditions(Optional.empty(), Optional.empty(), false);
    var planned = new ScheduledRestart(AT, new RestartRequest(none, Optional.empty()));
    assertThat(ScheduleRules.judge(planned, false, DUE.minusSeconds(1)))
        .isEqualTo(new Verdict.Wait());
    assertThat(ScheduleRules.judge(planned, false, LAST)).isEqualTo(new Verdict.CarryOut());
    dropped(ScheduleRules.judge(planned, false, LAST.plusSeconds(1)), "31 s overdue");
    dropped(ScheduleRules.judge(planned, true, DUE), "paused");
  }

  @Test
  void theRecordKeepsItBesideTheSettings() {
    var settings = Map.<String, Object>of("ttl", 5);
    var record = ScheduledSwitchover.put(Optional.of(FROM_A), settings);
    assertThat(record).containsEntry("ttl", 5).hasSize(2);
    assertThat(ScheduledSwitchover.in(record)).contains(FROM_A);
    assertThat(ScheduledSwitchover.settings(record)).isEqualTo(settings);
    assertThat(ScheduledSwitchover.in(settings)).isEmpty();
    assertThat(
            ScheduledSwitchover.in(Map.of(ScheduledSwitchover.KEY, Map.of("at", "x", "from", "a"))))
        .isEmpty();
  }
}
