package dev.matriarch.protocol.status.failover;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class RehearsalScheduleTest {
  private static final Rehearsal FAILED =
      new Rehearsal(true, Optional.of("no login"), Optional.empty());

  private final RehearsalSchedule schedule = new RehearsalSchedule();

  private void rehearse(int second, Rehearsal result) {
    assertThat(schedule.isDue(ofSeconds(second))).as("due at %d s", second).isTrue();
    schedule.started(ofSeconds(second));
    assertThat(schedule.isDue(ofSeconds(second))).as("one at a time").isFalse();
    schedule.finished(result, ofSeconds(second));
  }

  @Test
  void theFirstRehearsalIsDueAtOnceAndAPassExpires() {
    assertThat(schedule.status(ofSeconds(0))).isEqualTo(Rehearsal.PENDING);
    rehearse(0, Rehearsal.PASSED);
    assertThat(schedule.isDue(ofSeconds(29))).isFalse();
    assertThat(schedule.isDue(ofSeconds(30))).isTrue();
    assertThat(schedule.status(ofSeconds(89))).isEqualTo(Rehearsal.PASSED);
    assertThat(schedule.status(ofSeconds(90))).isEqualTo(Rehearsal.PENDING);
  }

  @Test
  void aFailureIsReportedOnceConfirmedAndUntilARehearsalPasses() {
    rehearse(0, Rehearsal.PASSED);
    rehearse(30, FAILED);
    assertThat(schedule.status(ofSeconds(30))).isEqualTo(Rehearsal.PASSED);
    rehearse(31, FAILED);
    assertThat(schedule.status(ofSeconds(31))).isEqualTo(FAILED);
    assertThat(schedule.status(ofSeconds(1000)).failure()).contains("cannot be fenced: no login");
    assertThat(schedule.isDue(ofSeconds(35))).isFalse();
    rehearse(36, Rehearsal.PASSED);
    assertThat(schedule.status(ofSeconds(36))).isEqualTo(Rehearsal.PASSED);
  }

  @Test
  void aChangeDiscardsTheRunningRehearsalAndBringsTheNextOneForward() {
    schedule.started(ofSeconds(0));
    schedule.repeatAt(ofSeconds(2));
    schedule.finished(Rehearsal.PASSED, ofSeconds(1));
    assertThat(schedule.status(ofSeconds(1))).isEqualTo(Rehearsal.PENDING);
    rehearse(2, Rehearsal.PASSED);
  }

  @Test
  void aRehearsalThatHangsIsAFailure() {
    rehearse(0, Rehearsal.PASSED);
    schedule.started(ofSeconds(30));
    assertThat(schedule.status(ofSeconds(59))).isEqualTo(Rehearsal.PASSED);
    assertThat(schedule.status(ofSeconds(60)).failure().orElseThrow())
        .startsWith("cannot be fenced or promoted: the rehearsal has not finished within 30 s");
  }

  @Test
  void aRealFenceThatFailsOverridesAPass() {
    rehearse(0, Rehearsal.PASSED);
    schedule.fenced(Optional.of("no login"));
    assertThat(schedule.status(ofSeconds(1))).isEqualTo(FAILED);
    schedule.fenced(Optional.empty());
    assertThat(schedule.status(ofSeconds(2))).isEqualTo(Rehearsal.PASSED);
  }

  @Test
  void reasonsAreOneShortLineWithoutControlCharacters() {
    var both = new Rehearsal(true, Optional.of("FATAL: a\n  Hint:\033b\n"), Optional.of("c"));
    assertThat(both.failure())
        .contains("cannot be fenced: FATAL: a Hint: b; and cannot be promoted: c");
    var endless = new Rehearsal(true, Optional.of("x".repeat(10_000)), Optional.empty());
    assertThat(endless.fenceFailure().orElseThrow()).hasSize(600).endsWith("...");
  }
}
