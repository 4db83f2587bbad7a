package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.os.BlockingWork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the next agent on this host which slots are members': it has to drop those of members that
 * were taken out of the configuration meanwhile. It writes apart from the making of slots, which
 * must not wait for another disk. Touched by the supervisor only.
 */
final class SlotNotes {
  private static final Logger LOG = LoggerFactory.getLogger(SlotNotes.class);
  private static final Duration EVERY = Duration.ofSeconds(2);

  private final MemberSlotsFile file;
  private final Consumer<Optional<Set<String>>> written;

  /** What the file has; empty: not known. */
  private Optional<Set<String>> noted;

  private Duration begunAt = Duration.ZERO;
  private boolean writing;

  /**
   * Reads what the agent before has noted.
   *
   * @param written gets what the file has after an attempt, on another thread; {@link #done} has to
   *     follow
   */
  SlotNotes(Path controlDir, Consumer<Optional<Set<String>>> written) {
    this.file = new MemberSlotsFile(controlDir);
    this.written = written;
    noted =
        switch (file.read()) {
          case MemberSlotsFile.Reading.Noted(var names) -> Optional.of(names);
          case MemberSlotsFile.Reading.Unreadable(var reason) -> {
            LOG.warn(
                "{}. If a member was removed from cluster.members, drop its replication slot"
                    + " manually, or the slot retains WAL indefinitely.",
                reason);
            yield Optional.empty();
          }
        };
  }

  Set<String> names() {
    return noted.orElse(Set.of());
  }

  /** Notes them, if they are others than before, and nothing waits for it. */
  void look(Set<String> names, Duration now) {
    if (writing || noted.equals(Optional.of(names)) || now.minus(begunAt).compareTo(EVERY) < 0) {
      return;
    }
    var isFirstFailure = noted.isPresent();
    writing = true;
    begunAt = now;
    BlockingWork.start(
        "slot-names",
        () -> {
          file.note(names);
          return Optional.of(names);
        },
        written,
        e -> {
          if (isFirstFailure) {
            LOG.warn(
                "could not save the list of the members' replication slots; retrying: {}",
                e.toString());
          }
          written.accept(Optional.empty());
        });
  }

  void done(Optional<Set<String>> names) {
    writing = false;
    noted = names;
  }
}
