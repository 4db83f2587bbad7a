package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetainedWalTest {
  @ParameterizedTest
  @CsvSource({
    "00000004000000000000000B 00000005000000000000000D 00000005000000000000000E, 0/E000100,"
        + " 0/D000000",
    "00000004000000000000000B 00000005000000000000000C 00000004000000000000000F, 0/C000100,"
        + " 0/B000000",
    "0000000100000000000000FF 000000010000000100000000, 1/1000000, 0/FF000000"
  })
  void theRetainedWalBeginsAfterTheLastHole(String segments, String position, String from) {
    assertThat(
            RemovedWal.Retained.of(List.of(segments.split(" ")), Lsn.parse(position), 16 << 20)
                .from())
        .isEqualTo(Lsn.parse(from));
  }
}
