package dev.matriarch.actors.event;

import dev.matriarch.config.file.AtomicWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The copy of an {@link EventLog} on disk. It blocks, and is for one thread at a time.
 *
 * <p>The voter state is on the same volume, and has priority: appended lines are not flushed, and
 * the last free space is left alone.
 */
final class EventFile {
  private static final int OUTDATED_LINES_MAX = 500;
  private static final int READ_BYTES_MAX = 16 << 20;
  private static final int FREE_MB_MIN = 4;

  private final Path path;
  private final EventLog log;
  private final Set<String> storedIds = new HashSet<>();
  private boolean isLoaded;

  /** A file of another size has a torn or damaged line, and is rewritten. */
  private long validBytes;

  EventFile(Path path, EventLog log) {
    this.path = path;
    this.log = log;
  }

  /**
   * Reads the file once, and writes the events that it does not have. May be retried after a
   * failure.
   */
  void synchronize() throws IOException {
    if (!isLoaded) {
      load();
      isLoaded = true;
    }
    var all = log.all();
    var missing = all.stream().filter(it -> !storedIds.contains(it.id())).toList();
    if (missing.isEmpty()) {
      return;
    }
    var appends =
        Files.exists(path)
            && Files.size(path) == validBytes
            && storedIds.size() + missing.size() <= all.size() + OUTDATED_LINES_MAX;
    var events = appends ? missing : all;
    var bytes =
        events.stream()
            .map(EventLine::write)
            .collect(Collectors.joining())
            .getBytes(StandardCharsets.US_ASCII);
    if (Files.getFileStore(path.resolveSibling("")).getUsableSpace() - bytes.length
        < (FREE_MB_MIN << 20)) {
      throw new IOException("less than %d MB are free for %s".formatted(FREE_MB_MIN, path));
    }
    if (appends) {
      Files.write(path, bytes, StandardOpenOption.APPEND, LinkOption.NOFOLLOW_LINKS);
    } else {
      AtomicWriter.at(path).replace(bytes);
      storedIds.clear();
      validBytes = 0;
    }
    events.forEach(it -> storedIds.add(it.id()));
    validBytes += bytes.length;
  }

  private void load() throws IOException {
    if (Files.notExists(path)) {
      return;
    }
    var events = new ArrayList<Event>();
    try (var in = Files.newInputStream(path)) {
      var text = new String(in.readNBytes(READ_BYTES_MAX), StandardCharsets.US_ASCII);
      text.lines()
          .forEach(line ->
              EventLine.read(line)
                  .ifPresent(event -> {
                    events.add(event);
                    storedIds.add(event.id());
                    validBytes += line.length() + 1;
                  }));
    }
    log.restore(events);
  }
}
