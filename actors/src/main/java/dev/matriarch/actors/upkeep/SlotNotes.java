package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.protocol.slot.ArchiveRetention;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
  private final RepeatedCheck writes;

  /** The content of the file, if known. */
  private volatile Optional<Set<String>> noted;

  /** Reads the names that the previous agent has saved. */
  SlotNotes(Path controlDir, Problems problems) {
    file = new MemberSlotsFile(controlDir);
    writes = new RepeatedCheck("save the list of the members' replication slots", EVERY, problems);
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
    if (noted.equals(Optional.of(names))) {
      suspend();
    } else {
      writes.run(now, () -> save(names));
    }
  }

  void suspend() {
    writes.suspend();
  }

  private void save(Set<String> names) throws IOException {
    try {
      file.note(names);
      noted = Optional.of(names);
    } catch (IOException e) {
      noted = Optional.empty();
      throw e;
    }
  }
}
