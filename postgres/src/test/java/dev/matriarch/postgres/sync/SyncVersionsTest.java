package dev.matriarch.postgres.sync;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SyncVersionsTest {
  @ParameterizedTest
  @ValueSource(ints = {130021, 140018, 150013, 150020, 160009, 170005, 180000, 190001})
  void versionsWhoseCommitsWaitFromStartupAreAccepted(int version) {
    assertThat(SyncVersions.problem(version)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {120022, 130020, 140017, 150012, 160008, 160000, 170004, 90624})
  void olderVersionsAreRefusedWithAdvice(int version) {
    assertThat(SyncVersions.problem(version))
        .hasValueSatisfying(it ->
            assertThat(it)
                .contains("13.21, 14.18, 15.13, 16.9, 17.5")
                .contains("synchronous_mode"));
  }
}
