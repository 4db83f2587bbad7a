package dev.matriarch.postgres.data;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The first fields of the control file, which all versions of PostgreSQL have in the same place.
 */
public record DataIdentity(String systemIdentifier, String catalogVersion) {
  private static final int CATALOG_VERSION_AT = 12;
  private static final int BYTES = 16;

  /** Also reads a control file that an upgrade has disabled. */
  public static Optional<DataIdentity> of(Path dataDir) throws IOException {
    for (var name : List.of("global/pg_control", "global/pg_control.old")) {
      var file = dataDir.resolve(name);
      if (Files.isRegularFile(file) && Files.size(file) >= BYTES) {
        try (var content = Files.newInputStream(file)) {
          var bytes = ByteBuffer.wrap(content.readNBytes(BYTES)).order(ByteOrder.nativeOrder());
          return Optional.of(
              new DataIdentity(
                  Long.toUnsignedString(bytes.getLong(0)),
                  Integer.toString(bytes.getInt(CATALOG_VERSION_AT))));
        }
      }
    }
    return Optional.empty();
  }
}
