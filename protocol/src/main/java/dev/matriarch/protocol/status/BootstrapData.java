package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.timeline.ExistingData;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Collectors;

/** Compares the {@link ExistingData} that the members report, and explains the result. */
public final class BootstrapData {
  private BootstrapData() {}

  /**
   * Why a bootstrap by {@code self}, which runs no primary, could discard another member's WAL.
   *
   * @param members includes {@code self}, so that all members compare the same positions
   */
  public static Optional<String> obstacle(NodeId self, Collection<MemberStatus> members) {
    var own =
        members.stream()
            .filter(it -> it.node().equals(self))
            .findAny()
            .map(it -> data(it, false))
            .orElseGet(ExistingData.Unmeasured::new);
    var others =
        members.stream()
            .filter(it ->
                !it.node().equals(self) && own.mayDiscard(data(it, it.role() == PgRole.PRIMARY)))
            .sorted(Comparator.comparing(MemberStatus::node))
            .toList();
    var primary = others.stream().filter(it -> it.role() == PgRole.PRIMARY).findFirst();
    if (primary.isPresent()) {
      return primary.map(it -> describe(it, "is running as primary"));
    }
    var unknown =
        others.stream()
            .filter(it -> position(it).isEmpty())
            .map(it -> it.node().value())
            .collect(Collectors.joining(", "));
    if (!unknown.isEmpty()) {
      return Optional.of("waiting for the WAL position of " + unknown);
    }
    if (own instanceof ExistingData.Unmeasured) {
      return others.stream().findAny().map(_ -> "waiting for the WAL position of " + self);
    }
    return others.stream()
        .max(
            Comparator.comparing((MemberStatus it) -> position(it).orElseThrow())
                .thenComparing(it -> it.tags().mayLead()))
        .map(it -> describe(it, "has the most WAL"));
  }

  private static ExistingData data(MemberStatus member, boolean isPrimary) {
    return mayHaveData(member)
        ? ExistingData.of(isPrimary, true, position(member))
        : new ExistingData.None();
  }

  /** An agent also reports no role until it has examined its data directory. */
  private static boolean mayHaveData(MemberStatus member) {
    return member.role() != PgRole.UNINITIALIZED
        || member
            .ability()
            .filter(it -> it.hindrances().contains(Hindrance.UNKNOWN_POSITION))
            .isPresent();
  }

  private static Optional<Position> position(MemberStatus member) {
    return member.timeline().flatMap(it -> member.newest().map(end -> new Position(it, end)));
  }

  private static String describe(MemberStatus member, String fact) {
    return "%s %s%s"
        .formatted(
            member.node(),
            fact,
            member.tags().mayLead() ? "" : ", but its tags forbid a failover to it");
  }
}
