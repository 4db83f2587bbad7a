package dev.matriarch.postgres.file;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The timeline of the agent's last promotion, stored in the data directory. It distinguishes that
 * promotion from a manual one even if the voter state file is outdated or lost. A standby has the
 * file too, which distinguishes it from an adopted primary.
 *
 * <p>The file also names its member, because a clone contains the file of its source.
 */
public record PromotionFile(Path dataDir, NodeId node) {
  /** Not a file of PostgreSQL's; pg_basebackup copies it, and pg_rewind replaces it. */
  static final String NAME = "matriarch.promoted";

  /**
   * Empty if the file is missing, unreadable or another member's; only the cluster record counts
   * then.
   */
  public Optional<Integer> read() {
    try {
      var text = Files.readString(file(), StandardCharsets.UTF_8);
      var timeline = Integer.valueOf(text.substring(0, Math.max(0, text.indexOf(' '))));
      return Optional.of(timeline).filter(it -> text.equals(line(it)));
    } catch (IOException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  /**
   * Before a promotion; it survives a crash of the agent, and after {@link #sync} one of the host.
   */
  public Outcome write(int timeline) {
    try {
      OwnedFile.replaceUnsynced(file(), line(timeline).getBytes(StandardCharsets.UTF_8), dataDir);
      return new Outcome.Done("promoted to timeline " + timeline);
    } catch (IOException e) {
      return new Outcome.Failed("could not write %s: %s".formatted(file(), e));
    }
  }

  public Outcome sync() {
    try {
      OwnedFile.sync(file());
      return new Outcome.Done("synced " + file());
    } catch (IOException e) {
      return new Outcome.Failed("could not sync %s: %s".formatted(file(), e));
    }
  }

  private String line(int timeline) {
    return "%d %s\n".formatted(timeline, node);
  }

  private Path file() {
    return dataDir.resolve(NAME);
  }
}
