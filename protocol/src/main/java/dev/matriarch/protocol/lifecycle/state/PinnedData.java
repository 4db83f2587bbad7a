package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.server.KnownData;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.List;
import java.util.Optional;

/**
 * Lets only the data that {@code bootstrap.system_identifier} names found the cluster. Once the
 * record has a system identifier, that one alone applies.
 */
public record PinnedData(NodeState node) {
  private static final String WAITING = "adoption";

  /** Whether the member reports that it is empty, and waits for the server to be adopted. */
  public static boolean isAwaitedBy(MemberStatus member) {
    return member.conditions().orElse(List.of()).stream()
        .anyMatch(it -> it.has(ConditionCode.DATA_REJECTED) && it.subject().equals(WAITING));
  }

  /** Data with a generation ID has replaced the pinned data, in an upgrade or a restore. */
  public Optional<String> awaited() {
    return node.member()
        .bootstrapData()
        .filter(_ -> node.record().flatMap(ClusterRecord::systemIdentifier).isEmpty())
        .filter(_ -> node.postgres().generation() == Generation.NONE);
  }

  /** Why this member must not be the first leader. */
  public Optional<String> obstacle() {
    return awaited()
        .filter(it -> !own().equals(Optional.of(it)))
        .map(
            "waiting for the member that has the adopted data (bootstrap.system_identifier is %s)"
                ::formatted);
  }

  /** Why the local data neither counts in an election, nor is started or stopped. */
  Optional<String> mismatch() {
    return awaited()
        .flatMap(pinned ->
            own()
                .filter(it -> !it.equals(pinned))
                .map(it ->
                    "the data directory has system identifier %s, but bootstrap.system_identifier is %s. It is left untouched. Check postgresql.data_dir."
                        .formatted(it, pinned)));
  }

  /** For {@code matriarch list}. */
  public Optional<Condition> condition() {
    if (awaited().isPresent()
        && node.postgres().seen().orElse(null) instanceof Observation.Seen.Unresponsive it) {
      return Optional.of(
          ConditionCode.DATA_REJECTED.of(
              "cannot adopt its server, which it could not query: " + it.why()));
    }
    return mismatch()
        .map(ConditionCode.DATA_REJECTED::of)
        .or(() ->
            obstacle()
                .filter(_ -> node.postgres().data() instanceof KnownData.Empty)
                .map(it -> ConditionCode.DATA_REJECTED.of(it).withSubject(WAITING)));
  }

  private Optional<String> own() {
    return node.postgres().data().systemIdentifier();
  }
}
