package dev.matriarch.persistence.file;

import java.io.IOException;
import java.nio.file.Path;

/** A state file that cannot be trusted; it has been left as it was found. */
public final class UnusableFileException extends IOException {
  private static final long serialVersionUID = 1;

  private static final String ASIDE =
      " or move the file aside. The member then gets a new voter ID and has no vote until the"
          + " leader registers it.";

  private UnusableFileException(String message) {
    super(message);
  }

  static UnusableFileException damaged(Path path, String problem) {
    return new UnusableFileException(
        ("%s is damaged: %s. Restore the file exactly as it was last written (an older copy lacks"
                + " recent votes and is not safe),%s")
            .formatted(path, problem, ASIDE));
  }

  static UnusableFileException newer(Path path, String problem) {
    return new UnusableFileException(
        "%s was written by a newer agent: %s. Run that version again,%s"
            .formatted(path, problem, ASIDE));
  }

  static UnusableFileException foreign(Path path, String problem) {
    return new UnusableFileException(
        "%s belongs to another member: %s. Correct scope, name or cluster.data_dir,%s"
            .formatted(path, problem, ASIDE));
  }
}
