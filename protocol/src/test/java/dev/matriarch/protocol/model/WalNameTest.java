package dev.matriarch.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WalNameTest {
  @ParameterizedTest
  @CsvSource({
    "1, 0x1000000, 16, 000000010000000000000001",
    "1000, 0xAFF000000, 16, 000003E80000000A000000FF",
    "2, 0x100000000, 16, 000000020000000100000000",
    "2, 0x1FFF00000, 1, 000000020000000100000FFF",
    "2, 0x1C0000000, 1024, 000000020000000100000003"
  })
  void aSegmentNameCoversItsFirstToItsLastByte(
      int timeline, long start, long megabytes, String name) {
    var size = megabytes << 20;

    assertThat(WalName.segment(timeline, start, size)).isEqualTo(name);
    assertThat(WalName.segment(timeline, start + size - 1, size)).isEqualTo(name);
    assertThat(WalName.start(name, size)).isEqualTo(start);
    assertThat(WalName.timeline(name)).isEqualTo(timeline);
  }
}
