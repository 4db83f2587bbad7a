package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.slot.ArchiveRetention;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the names of the members' slots, so that the agent can drop those of members that were
 * removed from the configuration while it was down. The write is separate from creating the slots,
 * which must not wait for the agent's disk. Used only by the supervisor.
 */
final class SlotNotes {
  private static final Logger LOG = LoggerFactory.getLogger(SlotNotes.class);
  private static final Duration EVERY = Duration.ofSeconds(2);

  private final MemberSlotsFile file;
  private final Problems problems;
  private final Consumer<Optional<Set<String>>> written;

  /** The content of the file, if known. */
  private Optional<Set<String>> noted;

  private Duration begunAt = Duration.ZERO;
  private boolean writing;

  /**
   * Reads the names that the previous agent has saved.
   *
   * @param written receives the result of each write on another thread, and has to pass it to
   *     {@link #done}
   */
  SlotNotes(Path controlDir, Problems problems, Consumer<Optional<Set<String>>> written) {
    this.file = new MemberSlotsFile(controlDir);
    this.written = written;
    this.problems = problems;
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

  /** An agent of 0.6.0 has also listed the slot for unarchived WAL, which is no member's. */
  Set<String> names() {
    var names = new TreeSet<>(noted.orElse(Set.of()));
    names.remove(ArchiveRetention.SLOT);
    return names;
  }

  /** Saves the names in the background, if they have changed. */
  void look(Set<String> slots, Duration now) {
    var names = new TreeSet<>(slots);
    if (writing || noted.equals(Optional.of(names)) || now.minus(begunAt).compareTo(EVERY) < 0) {
      return;
    }

    writing = true;
    begunAt = now;
    BlockingWork.start(
        "slot-names",
        () -> {
          file.note(names);
          return Optional.<Set<String>>of(names);
        },
        written,
        e -> {
          problems.retrying("save the list of the members' replication slots", e.toString());
          written.accept(Optional.empty());
        });
  }

  void done(Optional<Set<String>> names) {
    writing = false;
    noted = names;
  }
}
