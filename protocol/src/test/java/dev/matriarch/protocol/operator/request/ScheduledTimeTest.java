package dev.matriarch.protocol.operator.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScheduledTimeTest {
  private static final Instant NOW = Instant.parse("2027-03-13T12:00:00.5Z");

  @ParameterizedTest
  @CsvSource({
    "2027-03-14T02:00+01:00, 2027-03-14T02:00:00+01:00",
    "2027-03-14 02:00:30+0100, 2027-03-14T02:00:30+01:00",
    "2027-03-14T02:00-03, 2027-03-14T02:00:00-03:00",
    "2027-03-14T02:00Z, 2027-03-14T02:00:00+00:00",
    "2027-03-14 02:00 UTC, 2027-03-14T02:00:00+00:00",
    "2027-03-13T12:00:00.75Z, 2027-03-13T12:00:00.75+00:00",
  })
  void aTimeWithAZoneIsShownInOneForm(String written, String shown) {
    assertThat(ScheduledTime.parse(written, NOW)).isEqualTo(new ScheduledTime.Later(shown));
    assertThat(ScheduledTime.instant(shown)).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "2027-03-14T02:00, true, has no time zone",
    "2027-03-13T12:00Z, false, is in the past; the current time is 2027-03-13T12:00:00+00:00",
    "2072-03-14T02:00Z, false, is more than 366 days ahead",
    "tomorrow, false, is not a valid time",
    "2027-02-30T02:00Z, false, is not a valid time",
    "'', false, is not a valid time",
  })
  void anInvalidTimeIsRefusedWithTheReason(String written, boolean lacksZone, String why) {
    assertThat(ScheduledTime.parse(written, NOW))
        .isInstanceOfSatisfying(
            ScheduledTime.Invalid.class,
            it -> {
              assertThat(it.lacksZone()).isEqualTo(lacksZone);
              assertThat(it.why()).contains(why);
            });
  }

  @Test
  void nowIsATimeToo() {
    assertThat(ScheduledTime.parse("Now", NOW)).isEqualTo(new ScheduledTime.Now());
  }
}
