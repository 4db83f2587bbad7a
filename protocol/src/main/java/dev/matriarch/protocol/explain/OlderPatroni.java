package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Members of Patroni below 4.0 where commits wait for a quorum: they take that mode for {@code
 * off}, and lead without asking who has all commits.
 */
public final class OlderPatroni {
  /** The first version that knows the mode. */
  private static final int KNOWS_QUORUM = 4;

  static final String ADVICE = "Set synchronous_mode to on, or replace the Patroni agent";

  private OlderPatroni() {}

  /** What the leader's log is to say; empty: there is none. */
  public static Optional<String> warning(NodeView view, SyncMode mode) {
    var them =
        view.members().values().stream()
            .filter(it -> isOne(view, mode, it))
            .map(it -> "%s (%s)".formatted(it.node(), it.version()))
            .collect(Collectors.joining(", "));
    return Optional.of(them)
        .filter(it -> !it.isEmpty())
        .map(it ->
            "Patroni before 4.0 treats synchronous_mode quorum as off, so promoting these members can lose acknowledged commits: %s. %s."
                .formatted(it, ADVICE));
  }

  /** What is to be known of a member that is one. */
  static Optional<String> risk(ExplanationFacts scene, MemberStatus member) {
    return isOne(scene.view(), scene.limits().synchronous().mode(), member)
        ? Optional.of(
            "Patroni %s treats synchronous_mode quorum as off".formatted(member.version()))
        : Optional.empty();
  }

  /** Whether it is one that does not say either if it streams: not all versions do. */
  static boolean tellsNothing(MemberStatus member) {
    return isOlder(member) && member.replicationState().isEmpty();
  }

  private static boolean isOne(NodeView view, SyncMode mode, MemberStatus member) {
    return mode == SyncMode.QUORUM
        && view.record().filter(ClusterRecord::isElected).isEmpty()
        && isOlder(member);
  }

  /** Agents of ours tell what they are able to. */
  private static boolean isOlder(MemberStatus member) {
    return member.ability().isEmpty()
        && major(member.version()).filter(it -> it < KNOWS_QUORUM).isPresent();
  }

  private static Optional<Integer> major(String version) {
    var number = version.split("[.]", -1)[0];
    return Optional.of(number).filter(it -> it.matches("[0-9]{1,4}")).map(Integer::valueOf);
  }
}
