package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks that a bootstrap leaves out no data of a reachable member. */
final class BootstrapChecks {
  private record DataReports(Duration since, Set<NodeId> by) {}

  private final ElectionWorld world;

  /** For each node, the other members that reported data in its latest pre-vote. */
  private final Map<NodeId, DataReports> dataReports = new HashMap<>();

  BootstrapChecks(ElectionWorld world) {
    this.world = world;
  }

  void notePreVoteReply(ElectionHost host, ElectionState before, ElectionInput input) {
    if (before.role() instanceof ElectionRole.PreVoting preVoting
        && input instanceof ElectionInput.Received(_, ElectionMessage.Opinion it, _)
        && preVoting.round() == it.round()) {
      var reported =
          dataReports.compute(
              host.id,
              (_, was) ->
                  was == null || !was.since().equals(preVoting.startedAt())
                      ? new DataReports(preVoting.startedAt(), new HashSet<>())
                      : was);
      if (it.standing().hasData().orElse(false) && !it.from().equals(host.id)) {
        reported.by().add(it.from());
      }
    }
  }

  void checkEmptyBootstrap(ElectionHost host, ClusterRecord record) {
    var isFirst = record.systemIdentifier().isEmpty() && record.history().size() == 1;
    Violation.require(
        !isFirst || mayFound(host), () -> host.id + " bootstraps without the pinned data");
    var reported = dataReports.getOrDefault(host.id, new DataReports(Duration.ZERO, Set.of())).by();
    Violation.require(
        !isFirst || host.postgres.wal.isPresent() || reported.isEmpty(),
        () -> "%s bootstraps an empty cluster although %s has data".formatted(host.id, reported));
  }

  private boolean mayFound(ElectionHost host) {
    return world.pinnedData.isEmpty()
        || host.postgres.generation != Generation.NONE
        || host.postgres.wal.map(Wal::systemIdentifier).equals(world.pinnedData);
  }

  /** A bootstrap from a server that neither writes nor receives WAL discards no voter's WAL. */
  void checkAdoptedData(
      ElectionHost winner,
      ElectionRole.Accepting accepting,
      LocalPostgres local,
      List<ElectionMessage.Promise> promises) {
    if (!(accepting.purpose() instanceof ElectionRole.Purpose.Lead)
        || accepting.proposal().value().record().systemIdentifier().isPresent()
        || local.position().isEmpty()
        || local.primaryOn().isPresent()
        || local.replication().receives()) {
      return;
    }
    for (var voter : world.hosts()) {
      var isAhead =
          promises.stream()
              .filter(it -> it.from().equals(voter.id) && voter != winner && mayFound(voter))
              .flatMap(it -> it.position().or(() -> voter.postgres.wal.map(Wal::position)).stream())
              .anyMatch(it -> it.compareTo(local.position().orElseThrow()) > 0);
      Violation.require(
          !isAhead, () -> "%s bootstraps although %s has more WAL".formatted(winner.id, voter.id));
    }
  }
}
