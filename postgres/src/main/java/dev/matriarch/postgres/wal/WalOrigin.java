package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.process.ControlFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/** The data that WAL belongs to. A restore or an upgrade replaces it, and reuses segment names. */
public record WalOrigin(String systemIdentifier, long generation) {
  private static final Pattern TEXT = Pattern.compile("(\\d+)-([0-9a-f]{1,16})$");

  /** Empty if the directory has no readable control file. */
  public static Optional<WalOrigin> of(Path dataDir) throws IOException {
    var control = ControlFile.read(dataDir);
    return control.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new WalOrigin(control.get().systemIdentifier(), new GenerationFile(dataDir).read()));
  }

  /** Reads the {@link #text} at the end of a name. */
  static Optional<WalOrigin> atEndOf(String name) {
    var parts = TEXT.matcher(name);
    return parts.find()
        ? Optional.of(new WalOrigin(parts.group(1), HexFormat.fromHexDigitsToLong(parts.group(2))))
        : Optional.empty();
  }

  String text() {
    return systemIdentifier + "-" + Long.toHexString(generation);
  }
}
