package dev.matriarch.multijvm.sweep;

import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each state of the repository gets another third of the first part. */
@Tag("sweep-backup")
class RepositorySweepTest {
  @ParameterizedTest
  @CsvSource({"WORKING, 0", "HANGING, 1"})
  void theClusterLosesNoRowAndAlwaysHasItsPrimary(RepositoryState repository, int third)
      throws IOException {
    var part = new Plan(1).part(1);
    SweepTest.run(
        repository,
        IntStream.range(0, part.size())
            .filter(it -> it % 3 == third)
            .mapToObj(it -> part.get(it).name())
            .toList());
  }
}
