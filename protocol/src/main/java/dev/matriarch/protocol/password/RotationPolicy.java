package dev.matriarch.protocol.password;

import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** When a rotation may take its next step. */
public final class RotationPolicy {
  private RotationPolicy() {}

  /** The members that must confirm each phase, including this one. */
  public static List<NodeId> reachable(NodeView view) {
    return members(view, Set.of()).stream()
        .filter(it -> view.statusIfReachable(it).isPresent())
        .toList();
  }

  private static Collection<NodeId> members(NodeView view, Set<NodeId> certified) {
    return view.store().isPresent() ? view.allMembers(certified) : view.configured();
  }

  /**
   * Why the leader must stop.
   *
   * @param certified see {@link NodeView#allMembers(Set)}
   * @param now on the clock of {@link NodeView#leaseUntil}
   */
  public static Optional<String> obstacle(
      NodeView view, Set<NodeId> certified, List<Account> accounts, Duration now) {
    if (!view.holdsLease() || view.leaseUntil().compareTo(now) <= 0 || view.record().isEmpty()) {
      return Optional.of("%s is no longer the leader.".formatted(view.self().node()));
    }
    // A later rotation must reach a member that knows of this one.
    var counted =
        view.store().isPresent() ? view.allMembers(certified) : view.record().get().voterNodes();
    if (reachable(view).stream().filter(counted::contains).count() * 2 <= counted.size()) {
      return Optional.of(
          "a majority of the members must be reachable. Start or remove %s."
              .formatted(
                  counted.stream()
                      .filter(it -> view.statusIfReachable(it).isEmpty())
                      .map(NodeId::value)
                      .sorted()
                      .collect(Collectors.joining(", "))));
    }
    if (accounts.stream().anyMatch(Account::isRole)) {
      if (view.settings().standbyCluster().isPresent()) {
        return Optional.of(
            "a standby cluster gets its roles from its source. Change the password there, and then"
                + " in the configuration files here.");
      }
      var refusal = Request.ROTATE_ROLES.refusal(view.mode());
      if (refusal.isPresent()) {
        return refusal;
      }
      if (view.self().role() != PgRole.PRIMARY || view.self().state() != PgState.RUNNING) {
        return Optional.of("the primary is not running.");
      }
    }
    return otherVersion(view, certified).or(() -> procedure(view));
  }

  /** An older agent, or Patroni, would ignore the new password. */
  public static Optional<String> otherVersion(NodeView view, Set<NodeId> certified) {
    var own = view.self();
    return Stream.concat(
            view.members().values().stream(),
            view.unreachable().values().stream().flatMap(it -> it.last().stream()))
        .filter(it -> members(view, certified).contains(it.node()))
        .filter(it -> !it.version().equals(own.version()) || !level(it).equals(level(own)))
        .findFirst()
        .map(it ->
            "%s runs version %s, which differs from the build on %s (%s). Upgrade all agents first."
                .formatted(it.node(), it.version(), own.node(), own.version()));
  }

  /** Builds between two releases have the version of the earlier one. */
  private static Optional<Integer> level(MemberStatus member) {
    return member.ability().flatMap(Ability::configVersion);
  }

  private static Optional<String> procedure(NodeView view) {
    return view.members().values().stream()
        .flatMap(it ->
            it
                .procedure()
                .map(name ->
                    "%s is running on %s. Wait until it has finished.".formatted(name, it.node()))
                .stream())
        .findFirst();
  }
}
