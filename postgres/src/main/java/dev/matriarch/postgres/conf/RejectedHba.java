package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The configured lines that were not written to {@code pg_hba.conf}, below a comment with the
 * reason. A start needs this file, because only a running server can check all of a line.
 */
public record RejectedHba(ConfLocation place) {
  private static final String NAME = ConfLocation.HBA + ".rejected";
  private static final String COMMENT = "# ";

  /** Why the configured lines are not in force; empty if they are. */
  public Optional<String> reason() throws IOException {
    return read().flatMap(it -> it.lines().findFirst()).map(it -> it.replaceFirst(COMMENT, ""));
  }

  /** As above, if these are the lines. */
  Optional<String> reason(List<String> lines) throws IOException {
    var reason = reason();
    return read().equals(reason.map(it -> text(it, lines))) ? reason : Optional.empty();
  }

  void write(String reason, List<String> lines) throws IOException {
    var _ = OwnedFile.replace(file(), text(reason, lines).getBytes(UTF_8), place.dataDir());
  }

  void delete() throws IOException {
    Files.deleteIfExists(file());
  }

  Path file() {
    return place.file(NAME);
  }

  private Optional<String> read() throws IOException {
    return Files.exists(file())
        ? Optional.of(new String(Files.readAllBytes(file()), UTF_8))
        : Optional.empty();
  }

  private static String text(String reason, List<String> lines) {
    return COMMENT + reason + "\n" + String.join("\n", lines) + "\n";
  }
}
