package dev.matriarch.multijvm.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultsTest {
  private final List<Case> cases = new Plan(1).named("clone/streaming");

  private Result result(int index, Result.Status status) {
    return new Result(cases.get(index).name(), status, 30, "some\tdetail");
  }

  @Test
  void aResumedSweepRunsNewCasesAndThenThoseThatDidNotPass(@TempDir Path folder)
      throws IOException {
    var file = Files.writeString(folder.resolve("results.tsv"), cases.get(3).name() + "\tpas\n");
    var before = new Results(file);
    before.add(result(0, Result.Status.FAILED));
    before.add(result(1, Result.Status.FAILED));
    before.add(result(2, Result.Status.WAITED));
    before.add(result(1, Result.Status.PASSED));
    var resumed = new Results(file);
    assertThat(resumed.remaining(cases)).containsExactly(cases.get(3), cases.get(0));
    assertThat(resumed.summary(cases))
        .isEqualTo("1 passed, 0 cloned, 1 waited, 0 missed, 1 failed, 1 not run");
  }

  @Test
  void aStepIsMissedUntilOneOfItsCasesHitsIt(@TempDir Path folder) throws IOException {
    var results = new Results(folder.resolve("results.tsv"));
    assertThat(results.missedSteps(cases)).isEmpty();
    results.add(result(0, Result.Status.MISSED));
    assertThat(results.missedSteps(cases)).containsExactly("clone/streaming");
    results.add(result(1, Result.Status.PASSED));
    assertThat(results.missedSteps(cases)).isEmpty();
  }
}
