package dev.matriarch.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  @Test
  void aLongRunReusesItsOldestPorts() {
    var ports = Stream.generate(FreePorts::next).limit(2_000).toList();
    assertThat(ports.subList(1_500, 2_000)).doesNotHaveDuplicates();
  }
}
