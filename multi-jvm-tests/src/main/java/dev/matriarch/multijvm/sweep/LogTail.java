package dev.matriarch.multijvm.sweep;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Reads the lines that are appended to a log. The file is not kept open, so its disk can fail. */
final class LogTail {
  private final File file;
  private long position;

  LogTail(Path path) {
    file = path.toFile();
    position = file.length();
  }

  /** The complete lines since the last call. */
  List<String> read() {
    var length = file.length();
    if (length == position) {
      return List.of();
    }
    try (var input = new RandomAccessFile(file, "r")) {
      // A shorter file was rotated, or has lost its end in a power loss.
      position = Math.min(position, length);
      var bytes = new byte[Math.toIntExact(length - position)];
      input.seek(position);
      input.readFully(bytes);
      var text = new String(bytes, StandardCharsets.ISO_8859_1);
      var end = text.lastIndexOf('\n') + 1;
      position += end;
      return text.substring(0, end).replace("\0", "").lines().toList();
    } catch (IOException unmounted) {
      return List.of();
    }
  }
}
