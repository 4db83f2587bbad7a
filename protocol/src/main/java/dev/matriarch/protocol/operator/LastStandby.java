package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.util.HashMap;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Refuses planned work that would block commits in strict mode. A standby that is not streaming
 * confirms nothing, so it may always be repaired. In a paused cluster the operator decides.
 *
 * @param settings those in force after the work
 */
public record LastStandby(NodeView view, DynamicSettings settings) {
  private static final String ALONE =
      "commit without a standby with `matriarch edit-config -s synchronous_mode_strict=false`";

  public LastStandby(NodeView view) {
    this(view, view.settings());
  }

  /** Why {@code member} cannot be reinitialized or put into maintenance mode now. */
  public Optional<String> ofAbsence(NodeId member) {
    var streams = view.statusIfReachable(member).filter(MemberStatus::streams).isPresent();
    return Optional.of(
            "%s is the last synchronous standby, and writes would wait for it. First let another standby stream, or accept the wait with `matriarch pause`, or %s."
                .formatted(member, ALONE))
        .filter(_ -> streams && !settings.pause() && isLast(member));
  }

  /** A cluster that has only one standby could otherwise never restart it. */
  public Optional<String> ofRestart(NodeId member) {
    return ofAbsence(member).filter(_ -> others(member).anyMatch(this::mayConfirmLater));
  }

  /** The member is already down, and the set keeps it until another standby takes its place. */
  public Optional<String> ofRemoval(NodeId member) {
    return Optional.of(
            "%s is the last synchronous standby, and writes wait for it. First let another standby stream, or %s."
                .formatted(member, ALONE))
        .filter(_ -> isLast(member));
  }

  private boolean isLast(NodeId member) {
    return view.leader().filter(it -> !it.equals(member)).isPresent()
        && settings.synchronous().requiresStandby(view.record())
        && view.record().flatMap(it -> it.sync()).filter(it -> it.names(member)).isPresent()
        && others(member).noneMatch(this::confirms);
  }

  /** With etcd, a member that is down is known only as an unreachable one. */
  private Stream<NodeId> others(NodeId member) {
    return Stream.concat(view.allMembers().stream(), view.unreachable().keySet().stream())
        .filter(it -> !it.equals(member) && !view.leader().equals(Optional.of(it)))
        .filter(it -> view.record().filter(record -> record.memberList().hasRemoved(it)).isEmpty());
  }

  private boolean confirms(NodeId standby) {
    return !settings.maintenance().contains(standby)
        && view.statusIfReachable(standby).filter(it -> it.streams() && isEligible(it)).isPresent();
  }

  private boolean mayConfirmLater(NodeId member) {
    return settings.maintenance().contains(member)
        || view.statusIfReachable(member)
            .map(it -> it.postgres().isPresent() && isEligible(it))
            .orElse(true);
  }

  private boolean isEligible(MemberStatus standby) {
    var policy = settings.synchronous().under(view.record());
    var sites = new HashMap<NodeId, String>();
    view.members().forEach((node, it) -> sites.put(node, it.tags().site().orElse("")));
    var placement = policy.placement().around(view.leader().orElseThrow(), sites);
    return standby.tags().syncPriority() > 0
        && (policy.with(placement).requiresTwoSites()
            ? placement.isRemote(standby.node())
            : placement.admits(standby.node()));
  }
}
