package dev.matriarch.protocol.status.text;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PaceTest {
  private static final Pace START = Pace.startingAt(0, ofSeconds(0));

  @Test
  void nothingIsEstimatedWithoutASpeedOrAfterTheEnd() {
    assertThat(START.remaining(100, ofSeconds(30))).isEmpty();
    assertThat(START.after(10, ofSeconds(1)).remaining(100, ofSeconds(1))).isEmpty();
    assertThat(START.after(100, ofSeconds(9)).remaining(100, ofSeconds(9))).isEmpty();
  }

  @Test
  void theEstimateGrowsWhileTheJobIsStalled() {
    var pace = START.after(25, ofSeconds(10));
    assertThat(pace.remaining(100, ofSeconds(10))).contains(ofSeconds(30));
    assertThat(pace.after(25, ofSeconds(200)).remaining(100, ofSeconds(200)))
        .contains(ofSeconds(600));
  }

  @Test
  void aFastBeginningIsForgotten() {
    var pace = START.after(5000, ofSeconds(1));
    for (var second = 2; second <= 130; second++) {
      pace = pace.after(5000 + second, ofSeconds(second));
    }
    assertThat(pace.remaining(5230, ofSeconds(130))).contains(ofSeconds(100));
  }

  @Test
  void aJobThatStartsAgainIsMeasuredAgain() {
    var pace = START.after(90, ofSeconds(10)).after(0, ofSeconds(20)).after(50, ofSeconds(30));
    assertThat(pace.remaining(100, ofSeconds(30))).contains(ofSeconds(10));
  }

  @ParameterizedTest
  @CsvSource({"0,5 s", "11,15 s", "51,1 min", "61,2 min", "3599,1 h", "4300,1 h 20 min"})
  void timesAreRoundedUp(long seconds, String text) {
    assertThat(ProgressText.of(7, Optional.of(ofSeconds(seconds))))
        .isEqualTo("7%, about " + text + " left");
  }

  @Test
  void sizesHaveTheirUnit() {
    assertThat(ProgressText.of(0, 0, Optional.empty())).isEqualTo("0% of 0 kB");
    assertThat(ProgressText.of(9L << 20, 8L << 20, Optional.empty())).isEqualTo("100% of 8 MB");
    assertThat(ProgressText.of(1L << 30, 10L << 30, Optional.empty())).isEqualTo("10% of 10.0 GB");
    assertThat(ProgressText.size(3L << 39)).isEqualTo("1.5 TB");
  }
}
