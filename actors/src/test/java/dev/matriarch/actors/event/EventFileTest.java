package dev.matriarch.actors.event;

import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.FrozenDisk;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
class EventFileTest {
  private final EventLog log = new EventLog(_ -> {});

  static Event event(Event.Kind kind, long second) {
    return Event.of(
        Instant.ofEpochSecond(second),
        kind,
        Severity.NOTE,
        new NodeId("a"),
        "größe '$HOME' %s \\n " + second);
  }

  private static List<Event> stored(Path path) throws IOException {
    var log =
        new EventLog(_ -> {
          throw new AssertionError("announced again");
        });
    new EventFile(path, log).synchronize();
    return log.all();
  }

  @Test
  void aTornLineCostsNoOtherEvent(@TempDir Path folder) throws IOException {
    var first = event(Event.Kind.FAILOVER, 1).with("of_a_newer_agent", "x");
    var torn = event(Event.Kind.REQUEST, 2);
    var later = event(Event.Kind.REQUEST, 3);
    var line = EventLine.write(torn);
    for (var tail :
        List.of("", "{", line.substring(0, 70), line.strip(), "\0\0\0é", "[]\n\nnull\n")) {
      var path = Files.writeString(folder.resolve("events"), EventLine.write(first) + tail);
      var restarted = new EventLog(_ -> {});
      restarted.record(later);
      new EventFile(path, restarted).synchronize();
      assertThat(stored(path))
          .as(tail)
          .isEqualTo(tail.endsWith("}") ? List.of(first, torn, later) : List.of(first, later));
    }
  }

  @Test
  void aFloodOfRefusalsDisplacesOnlyRefusalsAndTheFileStaysSmall(@TempDir Path folder)
      throws IOException {
    var path = folder.resolve("events");
    var file = new EventFile(path, log);
    var failover = event(Event.Kind.FAILOVER, 0);
    var request = event(Event.Kind.REQUEST, 0);
    log.record(failover);
    log.record(request);
    for (var second = 0; second < 60; second++) {
      log.record(event(Event.Kind.REQUEST_REFUSED, second));
    }
    assertThat(log.all()).hasSize(7);
    for (var minute = 1L; minute <= 1000; minute++) {
      log.record(event(Event.Kind.REQUEST_REFUSED, minute * 60));
      if (minute % 50 == 0) {
        file.synchronize();
      }
    }
    assertThat(stored(path)).isEqualTo(log.all()).startsWith(failover, request).hasSize(102);
    assertThat(Files.readAllLines(path)).hasSizeLessThanOrEqualTo(602);
  }

  @Test
  void aHungOrFullDiskIsReportedAndCaughtUpWith() throws Exception {
    try (var disk = FrozenDisk.make()) {
      var path = disk.root.resolve("events");
      var store = new EventStore(new EventFile(path, log));
      var problems = new Problems();
      Supplier<String> reported =
          () -> {
            store.look(problems, HostClock.now().plusMinutes(1));
            return problems.all().toString();
          };
      disk.freeze();
      for (var second = 0; second < 3; second++) {
        log.record(event(Event.Kind.FAILOVER, second));
        store.changed(HostClock.now());
      }
      eventually(() -> reported.get().contains("does not respond"));
      disk.thaw();
      eventually(() -> reported.get().equals("[]") && stored(path).size() == 3);

      disk.fill();
      log.record(event(Event.Kind.FAILOVER, 3));
      store.changed(HostClock.now());
      eventually(() -> reported.get().contains("MB are free"));
      disk.makeRoom();
      eventually(() -> {
        store.look(problems, HostClock.now().plusMinutes(2));
        return problems.all().isEmpty();
      });
      assertThat(stored(path)).hasSize(4).isEqualTo(log.all());
    }
  }
}
