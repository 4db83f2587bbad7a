package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Compares the data that the members report before a bootstrap. Nothing says which commits were
 * acknowledged, so no lag is tolerated, and members that cannot become the leader count too.
 */
public final class BootstrapData {
  private BootstrapData() {}

  /**
   * Why a bootstrap by {@code self}, which runs no primary, could discard another member's WAL.
   *
   * @param members includes {@code self}, so that all members compare the same positions
   */
  public static Optional<String> obstacle(NodeId self, Collection<MemberStatus> members) {
    var others =
        members.stream()
            .filter(it -> !it.node().equals(self) && mayHaveData(it))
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
    var own = members.stream().filter(it -> it.node().equals(self)).findAny();
    if (own.filter(it -> !mayHaveData(it) || position(it).isPresent()).isEmpty()) {
      return others.stream().findAny().map(_ -> "waiting for the WAL position of " + self);
    }
    var mine = own.flatMap(BootstrapData::position);
    return others.stream()
        .max(
            Comparator.comparing((MemberStatus it) -> position(it).orElseThrow())
                .thenComparing(it -> it.tags().mayLead()))
        .filter(it -> mine.isEmpty() || position(it).orElseThrow().compareTo(mine.get()) > 0)
        .map(it -> describe(it, "has the most WAL"));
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
