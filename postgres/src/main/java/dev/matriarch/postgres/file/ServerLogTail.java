package dev.matriarch.postgres.file;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Follows PostgreSQL's output and the current files of its logging collector. For one thread at a
 * time.
 */
public final class ServerLogTail {
  private static final int READ_BYTES_MAX = 1 << 16;

  private final Path output;
  private final Path dataDir;
  private final Map<Path, Long> positions = new HashMap<>();

  public ServerLogTail(Path output, Path dataDir) {
    this.output = output;
    this.dataDir = dataDir;
  }

  /** The last complete lines that were logged since the previous call; none at the first call. */
  public String read() {
    var current = files();
    var isFirst = positions.isEmpty();
    current.forEach(it -> positions.putIfAbsent(it, isFirst ? it.toFile().length() : 0));
    var text =
        new TreeMap<>(positions)
            .entrySet().stream()
                .map(it -> read(it.getKey(), it.getValue()))
                .collect(Collectors.joining());
    positions.keySet().retainAll(current);
    return text;
  }

  /** The file that the server has last logged to. */
  public Path current() {
    return files().getLast();
  }

  /** The last lines of {@link #current}, without those of an earlier server. */
  public String sinceStart() {
    var text = read(current(), 0);
    return text.substring(text.lastIndexOf('\n', text.lastIndexOf("starting PostgreSQL ")) + 1);
  }

  private String read(Path log, long position) {
    try (var file = new RandomAccessFile(log.toFile(), "r")) {
      var end = file.length();
      var begin = position > end ? 0 : position;
      // One byte earlier shows whether a line begins here. Part of a line could be part of a query.
      var from = Math.max(0, Math.max(begin - 1, end - READ_BYTES_MAX));
      var bytes = new byte[(int) (end - from)];
      file.seek(from);
      file.readFully(bytes);
      positions.put(log, end);
      var text = new String(bytes, StandardCharsets.UTF_8);
      return text.substring(from == 0 ? 0 : text.indexOf('\n') + 1, text.lastIndexOf('\n') + 1);
    } catch (IOException _) {
      return "";
    }
  }

  private List<Path> files() {
    try {
      var collected =
          Files.readAllLines(dataDir.resolve("current_logfiles")).stream()
              .map(it -> dataDir.resolve(it.substring(it.indexOf(' ') + 1)))
              .filter(Files::isRegularFile);
      return Stream.concat(Stream.of(output), collected).toList();
    } catch (IOException _) {
      return List.of(output);
    }
  }
}
