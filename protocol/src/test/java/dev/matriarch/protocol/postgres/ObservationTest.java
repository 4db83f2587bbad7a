package dev.matriarch.protocol.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Observation.Seen;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A standby that receives its last WAL during an observation. */
class ObservationTest {
  private static final Position END = new Position(3, new Lsn(200));

  private final Observation before = standby(7, 1, new Position(3, new Lsn(100))).received(END);

  @Test
  void aStaleObservationDoesNotMoveThePositionBack() {
    assertThat(position(before)).isEqualTo(END);
    var look = standby(7, 1, new Position(3, new Lsn(100)));
    assertThat(position(look.notBehind(before))).isEqualTo(END);
    var more = new Position(3, new Lsn(300));
    assertThat(position(standby(7, 1, more).notBehind(before))).isEqualTo(more);
  }

  @Test
  void anotherServerOperationOrTimelineHasWhatItSays() {
    var less = new Position(3, new Lsn(100));
    assertThat(position(standby(8, 1, less).notBehind(before))).isEqualTo(less);
    assertThat(position(standby(7, 2, less).notBehind(before))).isEqualTo(less);
    var newer = new Position(4, new Lsn(100));
    assertThat(position(standby(7, 1, newer).notBehind(before))).isEqualTo(newer);
    assertThat(position(standby(7, 1, newer).received(END))).isEqualTo(newer);
  }

  private static Observation standby(long epoch, long startedAt, Position end) {
    var role =
        new InstanceStatus.Standby(
            end.timeline(),
            Optional.of(end.lsn()),
            Optional.empty(),
            Optional.empty(),
            false,
            InstanceStatus.UpstreamSetting.of(""),
            Optional.empty());
    var status =
        new InstanceStatus(
            "1", 150_000, Instant.ofEpochSecond(startedAt), role, List.of(), List.of(), List.of());
    return new Observation(
        epoch, new Seen.Up(status, false), Optional.empty(), false, Optional.empty());
  }

  private static Position position(Observation observation) {
    return ((InstanceStatus.Standby) ((Seen.Up) observation.seen()).status().role()).position();
  }
}
