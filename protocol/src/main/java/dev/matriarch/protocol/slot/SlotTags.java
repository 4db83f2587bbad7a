package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Tags;
import java.util.Optional;

/** The tags that decide where a member has slots. */
final class SlotTags {
  private SlotTags() {}

  static boolean streams(Tags tags) {
    return !Boolean.TRUE.equals(tags.values().get("nostream"));
  }

  static Optional<String> source(Tags tags) {
    return Optional.ofNullable(tags.values().get("replicatefrom")).map(String::valueOf);
  }

  /** PostgreSQL synchronizes logical slots only from a primary. */
  static boolean getsLogicalCopies(Tags tags) {
    return streams(tags) && source(tags).isEmpty();
  }
}
