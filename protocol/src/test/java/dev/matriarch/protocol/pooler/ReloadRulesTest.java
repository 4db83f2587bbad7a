package dev.matriarch.protocol.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.ReloadRules.Loaded;
import dev.matriarch.protocol.pooler.ReloadRules.Observed;
import dev.matriarch.protocol.pooler.ReloadRules.Schedule;
import dev.matriarch.protocol.pooler.ReloadRules.Step;
import dev.matriarch.protocol.pooler.ReloadRules.Wanted;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReloadRulesTest {
  private static final Wanted WANTED = new Wanted(new Endpoint("b", 5432), "new");
  private static final Observed EMPTY = new Observed(Loaded.NOTHING, false, false);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # target | checksum | also | last file | attempts | seconds overdue | step
          b  | new | ''    | new | 3 | 9  | WAIT
          a  | old | ''    | old | 7 | -9 | REROUTE
          '' | ''  | omits | old | 0 | 0  | REROUTE
          '' | ''  | omits | new | 1 | 0  | WAIT
          a  | old | omits | new | 1 | 0  | RELOAD
          '' | ''  | ''    | new | 1 | 0  | RELOAD
          '' | new | ''    | new | 1 | 0  | RELOAD
          a  | old | ''    | new | 1 | -1 | WAIT
          b  | old | ''    | old | 7 | -9 | RELOAD_IF_QUIET
          b  | new | lacks | new | 0 | 4  | RELOAD_IF_QUIET
          b  | new | lacks | new | 4 | 9  | WAIT
          b  | old | ''    | new | 0 | 5  | RELOAD
          b  | old | ''    | old | 0 | 5  | RELOAD
          """)
  void theStepFollowsFromWhatPgBouncerShows(
      String target, String checksum, String also, String last, int attempts, int late, Step step) {
    var shown = Optional.of(target).filter(it -> !it.isEmpty()).map(it -> new Endpoint(it, 5432));
    var observed =
        new Observed(new Loaded(shown, checksum), also.equals("lacks"), also.equals("omits"));
    var now = Duration.ofHours(1);
    var schedule =
        new Schedule(last, attempts, Optional.of(now.minusSeconds(late)))
            .seeing(WANTED, observed, now);

    assertThat(ReloadRules.next(WANTED, observed, schedule, now)).isEqualTo(step);
  }

  @Test
  void theIntervalsGrowToAMinuteUnlessFileDescriptorsAreLacking() {
    var schedule = Schedule.NONE.seeing(WANTED, EMPTY, Duration.ZERO);
    var seconds = new ArrayList<Long>();
    for (var attempt = 0; attempt < 9; attempt++) {
      schedule = schedule.reloaded(attempt == 8, Duration.ZERO);
      seconds.add(schedule.dueAt().orElseThrow().toSeconds());
    }

    assertThat(seconds).containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 60L, 60L, 0L);
  }
}
