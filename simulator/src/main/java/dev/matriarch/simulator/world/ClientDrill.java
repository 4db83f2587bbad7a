package dev.matriarch.simulator.world;

import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.ClientMark;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Planned work on a healthy cluster, of which clients must notice only a wait. */
record ClientDrill(World<?> world, Clients clients) {
  private static final long PATIENCE_US = 60_000_000;
  private static final long LOOK_EVERY_US = 100_000;

  /** Longer than the faults delay a message, and than their transactions last. */
  private static final long SETTLE_US = 11_000_000;

  /** One attempt, and the messages around it. */
  private static final long ATTEMPT_US = 1_200_000;

  void run() {
    world.time.runUntil(world.time.nowUs() + SETTLE_US, () -> {});
    await("the faults", () -> {}, this::isSettled);
    var leader = primary().orElseThrow();
    var supervisor = clients.supervisor(leader).orElseThrow();
    var kind = (int) clients.dice.between(0, 3);
    var answers = new ArrayList<OperatorAnswer>();
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.SWITCHOVER, Optional.empty(), Optional.empty());
    clients.poolers.values().forEach(PgBouncer::takeLongestPauseUs);
    leader.note(() -> "*** planned work of kind " + kind);
    switch (kind) {
      case 0 -> supervisor.switchOver(request, answers::add);
      case 1 -> supervisor.restartPostgres(answers::add);
      case 2 -> {
        clients.dice.of(List.copyOf(clients.poolers.values())).runTransaction(PATIENCE_US);
        supervisor.restartPostgres(answers::add);
      }
      default -> {
        if (clients.poolers.size() == 1) {
          return;
        }
        supervisor.stop(it -> it, () -> leader.restartAgent(1_000));
      }
    }
    await(
        "planned work", this::requireNoError, () -> !answers.isEmpty() || supervisor.hasStopped());
    await("planned work", this::requireNoError, this::isSettled);
    if (kind == 2) {
      var longestUs =
          clients.poolers.values().stream()
              .mapToLong(PgBouncer::takeLongestPauseUs)
              .max()
              .orElseThrow();
      Violation.require(
          answers.getFirst().text().contains("did not pause") && longestUs <= ATTEMPT_US,
          () -> "with a long transaction, clients wait %d us: %s".formatted(longestUs, answers));
      world.marks.reached(ClientMark.REFUSED_FOR_A_TRANSACTION);
    } else {
      world.marks.reached(ClientMark.NO_CLIENT_FAILED);
    }
  }

  private void requireNoError() {
    clients.poolers.forEach((host, pooler) ->
        Violation.require(
            pooler.isDrained() || pooler.hasExpired() || reachesPrimary(pooler),
            () -> "clients of PgBouncer on %s fail during planned work".formatted(host.id)));
  }

  private boolean reachesPrimary(PgBouncer pooler) {
    return primary()
        .map(it -> it.address)
        .filter(it -> pooler.loaded.target().equals(Optional.of(it)))
        .isPresent();
  }

  private Optional<Host> primary() {
    return clients.poolers.keySet().stream()
        .filter(it -> it.postgres.isManagedPrimary() && !it.postgres.stopping)
        .max(Comparator.comparingInt(it -> it.postgres.timeline()));
  }

  private boolean isSettled() {
    return primary().filter(it -> clients.canReach(it) && knowsAllOpen(it)).isPresent()
        && clients.poolers.values().stream()
            .allMatch(it ->
                !it.isPaused() && it.note.isEmpty() && it.hasLoadedFile() && reachesPrimary(it));
  }

  private boolean knowsAllOpen(Host leader) {
    return clients
        .supervisor(leader)
        .map(Supervisor::node)
        .filter(it ->
            it.servesAsLeader()
                && it.restart().isEmpty()
                && it.switchover().isEmpty()
                && !it.stop().asked())
        .filter(node ->
            clients.poolers.keySet().stream()
                .map(it ->
                    it.equals(leader)
                        ? Optional.of(node.clients().poolers())
                        : node.members().of(it.id).flatMap(MemberStatus::poolers))
                .allMatch(it ->
                    it.filter(all ->
                            all.stream().anyMatch(one -> one.state() == PoolerReport.State.OPEN))
                        .isPresent()))
        .isPresent();
  }

  private void await(String after, Runnable check, BooleanSupplier condition) {
    var boundUs = world.time.nowUs() + PATIENCE_US;
    while (!condition.getAsBoolean()) {
      if (world.time.nowUs() > boundUs) {
        throw new LivenessFailure("clients do not reach the primary after " + after);
      }
      world.time.runUntil(world.time.nowUs() + LOOK_EVERY_US, check);
    }
  }
}
