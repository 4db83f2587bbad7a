package dev.matriarch.app.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.text.ProgressText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProgressLinesTest {
  private final List<String> printed = new ArrayList<>();
  private Duration now = Duration.ZERO;
  private final ProgressLines lines = new ProgressLines(printed::add, () -> now);

  @Test
  void aNewStepIsPrintedAtOnceAndNewFiguresAfterAPause() {
    lines.show("copying: 1%");
    lines.show("copying: 2%, about 5 s left");
    lines.show("replaying WAL segment 000000010000000000000002: 0%");
    lines.show("replaying WAL segment 000000010000000000000003: 9%");
    now = Duration.ofSeconds(2);
    lines.show("replaying WAL segment 000000010000000000000004: 18%");

    assertThat(printed).map(it -> it.replaceFirst(".*: ", "")).containsExactly("1%", "0%", "18%");
  }

  @Test
  void anHourTakesAboutOneLineAMinute() {
    for (var second = 0; second < 3600; second++) {
      now = Duration.ofSeconds(second);
      lines.show(ProgressText.of(second / 36, Optional.of(Duration.ofSeconds(3600 - second))));
    }

    assertThat(printed).hasSizeBetween(55, 80);
  }
}
