package dev.matriarch.protocol.status.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestTextTest {
  @Test
  void aRequestIsShownWithoutItsRouteAndStatus() {
    assertThat(RequestText.of("PUT /config on node1 was refused (status 409)"))
        .isEqualTo(
            "A request to change the configuration was refused on node1: it conflicted with another"
                + " change");
    assertThat(RequestText.of("POST /accept-data on node2 failed (status 503)"))
        .isEqualTo("A request to accept data failed on node2");
  }

  @Test
  void otherEventsAreUnchanged() {
    assertThat(RequestText.of("node1 is unreachable")).isEqualTo("node1 is unreachable");
  }
}
