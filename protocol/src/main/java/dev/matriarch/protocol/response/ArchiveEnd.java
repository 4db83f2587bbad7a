package dev.matriarch.protocol.response;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.util.Optional;

/** {@code POST /check-archive}: the end of the last archived segment, if there is one. */
public record ArchiveEnd(Optional<Integer> timeline, Optional<String> lsn) {
  public static ArchiveEnd of(Optional<Position> end) {
    return new ArchiveEnd(end.map(Position::timeline), end.map(it -> it.lsn().format()));
  }

  public Optional<Position> position() {
    return timeline.flatMap(number -> lsn.map(it -> new Position(number, Lsn.parse(it))));
  }
}
