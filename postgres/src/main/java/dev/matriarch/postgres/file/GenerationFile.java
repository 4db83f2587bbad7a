package dev.matriarch.postgres.file;

import dev.matriarch.protocol.record.Generation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * The ID of the {@link Generation} that a data directory belongs to. It names no member, because
 * pg_basebackup, pg_rewind and backups are meant to pass it on.
 */
public record GenerationFile(Path dataDir) {
  private static final String NAME = "matriarch.generation";
  private static final Pattern CONTENT = Pattern.compile("(?!0{16})[0-9a-f]{16}\n");

  /**
   * Returns the ID, or {@link Generation#NONE} if there is no file.
   *
   * @throws IOException if the file is unreadable or damaged, so that the generation is unknown
   */
  public long read() throws IOException {
    String text;
    try {
      text = Files.readString(file(), StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException _) {
      return Generation.NONE;
    }
    if (!CONTENT.matcher(text).matches()) {
      throw new IOException(file() + " is damaged");
    }
    return HexFormat.fromHexDigitsToLong(text.strip());
  }

  public boolean exists() {
    return Files.exists(file());
  }

  /** The ID is durable when the call returns. */
  public void write(long id) throws IOException {
    var text = HexFormat.of().toHexDigits(id) + "\n";
    var _ = OwnedFile.replace(file(), text.getBytes(StandardCharsets.US_ASCII), dataDir);
  }

  public void delete() throws IOException {
    DurableFiles.delete(file());
  }

  private Path file() {
    return dataDir.resolve(NAME);
  }
}
