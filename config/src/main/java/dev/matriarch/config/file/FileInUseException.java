package dev.matriarch.config.file;

import java.io.IOException;
import java.nio.file.Path;

/** Another agent has locked the file. */
public final class FileInUseException extends IOException {
  private static final long serialVersionUID = 1;

  FileInUseException(Path file, Path lock, String holder) {
    super(
        ("%s is in use by another agent (%s holds %s). Stop that agent, or give this one a"
                + " different cluster.data_dir.")
            .formatted(file, holder, lock));
  }
}
