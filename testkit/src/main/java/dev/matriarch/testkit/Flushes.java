package dev.matriarch.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/** Observes with the flight recorder what this JVM flushes to disk. */
public final class Flushes {
  private Flushes() {}

  /** The code to observe. */
  public interface Work {
    void run() throws IOException;
  }

  /** In order, the paths given to fsync, and the last arguments of {@code sync --file-system}. */
  public static List<Path> during(Work work) throws IOException {
    var file = Files.createTempFile("flushes", ".jfr");
    try (var recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.enable("jdk.ProcessStart");
      recording.start();
      work.run();
      recording.dump(file);
      return RecordingFile.readAllEvents(file).stream()
          .filter(
              it -> it.hasField("path") || it.getString("command").contains("sync --file-system"))
          .sorted(Comparator.comparing(RecordedEvent::getStartTime))
          .map(it ->
              it.hasField("path")
                  ? it.getString("path")
                  : it.getString("command").replaceFirst(".* ", ""))
          .filter(Objects::nonNull)
          .map(it -> Path.of(it).normalize())
          .toList();
    } finally {
      Files.delete(file);
    }
  }
}
