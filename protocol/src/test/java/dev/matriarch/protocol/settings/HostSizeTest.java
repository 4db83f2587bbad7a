package dev.matriarch.protocol.settings;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostSizeTest {
  /** The values are in the alphabetical order of the parameters. */
  @ParameterizedTest
  @CsvSource({
    "16384, 16384, 8192, 500000, 100, 12288 1024 8192 512 4096 20",
    "16384, 16384, 1024, 60000, 25, 3072 256 1500 93 1024 5",
    "65536, 8192, 64, 10240, 100, 6144 32 1024 80 2048 4",
    "65536, 256, 64, 1000, 100, 192 16 256 80 16 4",
    "1048576, 1048576, 524288, 9000000, 100, 786432 2048 8192 512 262144 64"
  })
  void theParametersFollowTheLowestLimit(
      long memory, long limit, long shared, long volume, int percent, String megabytes) {
    var values = new HostSize(memory, limit, shared, volume).parameters(percent, 100).values();
    assertThat(String.join(" ", values).replace("MB", "")).isEqualTo(megabytes);
  }
}
