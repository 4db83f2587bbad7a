package dev.matriarch.actors.state;

import static dev.matriarch.actors.state.NodeStateTest.standby;
import static dev.matriarch.actors.state.NodeStateTest.streaming;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.postgres.Observation.Seen;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StreamWatchTest {
  private static final int TIMELINE = 3;

  private final StreamWatch stream = new StreamWatch();

  @Test
  void whatStreamsAnEarlierTimelineForMomentsDoesNotStream() {
    assertThat(saw(streaming(TIMELINE), 1)).isTrue();
    assertThat(saw(streaming(TIMELINE - 1), 2)).isFalse();
    saw(standby(), 3);
    saw(streaming(TIMELINE - 1), 4);
    saw(new Seen.Silent(Optional.empty(), "", false), 5);
    assertThat(stream.brokenFor(Duration.ofSeconds(5))).isEqualTo(Duration.ofSeconds(3));
    saw(streaming(TIMELINE), 6);
    assertThat(stream.brokenFor(Duration.ofSeconds(6))).isZero();
  }

  @Test
  void aCopyIsNewUntilItStreams() {
    assertThat(stream.isNewCopy()).isFalse();
    stream.copied();
    saw(standby(), 1);
    assertThat(stream.isNewCopy()).isTrue();
    saw(streaming(TIMELINE), 2);
    saw(standby(), 3);
    assertThat(stream.isNewCopy()).isFalse();
  }

  private boolean saw(Seen seen, int second) {
    return stream.saw(seen, TIMELINE, Duration.ofSeconds(second));
  }
}
