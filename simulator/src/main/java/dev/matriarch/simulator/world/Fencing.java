package dev.matriarch.simulator.world;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.lifecycle.health.ReachRules;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;

/** Cuts a simulated standby off from its source, measures its WAL, and fetches what it lacks. */
final class Fencing {
  private final Host host;
  private final World<?> world;
  private final Postgres postgres;
  private final Supervisor supervisor;
  private final CurrentOperation current;

  Fencing(Host host, Supervisor supervisor, CurrentOperation current) {
    this.host = host;
    this.supervisor = supervisor;
    this.current = current;
    world = host.world;
    postgres = host.postgres;
  }

  void fence() {
    world.marks.reached(Mark.FENCED);
    var isSkipped = world.mutation == Mutation.UNFENCED_PROMISE_COUNTS && host.tags().isPassive();
    if (world.mutation != Mutation.FENCED_WITHOUT_STOPPING_THE_STREAM && !isSkipped) {
      postgres.replication.cutOff();
    }
    measure();
  }

  void measure() {
    var awaitsReplay = world.mutation != Mutation.FULL_REPLAY_NOT_AWAITED;
    current.await(
        () -> !postgres.runs() || postgres.hasReplayed() || !awaitsReplay, () -> measured(true));
  }

  private void measured(boolean done) {
    var tail = postgres.tail;
    if (world.mutation == Mutation.MEASURED_ONLY_BY_SQL && tail.refusesConnections()) {
      current.end(false, new OperationResult.Learned.Closed());
    } else if (postgres.phase == Postgres.Phase.STANDBY) {
      tail.repairToMeasure();
      var end = postgres.position();
      if (world.mutation == Mutation.LAST_BYTE_REPORTED && tail.hasBacklog()) {
        end = new Position(end.timeline(), new Lsn(end.lsn().bytes() + tail.partialBytes()));
      }
      current.end(
          done,
          new OperationResult.Learned.Measured(
              end, world.dice.hits(0.8) && tail.partialBytes() == 0));
    } else {
      current.end(false, new OperationResult.Learned.Open());
    }
  }

  /** The agent of a standby that accepts no connections sends its WAL files. */
  private boolean canCopyFrom(Host from) {
    return supervisor
            .node()
            .members()
            .of(from.id)
            .filter(it -> ReachRules.fetchesThroughAgent(supervisor.node(), it))
            .isPresent()
        && from.agent().isUp()
        && world.linked(from.id, host.id);
  }

  private Optional<Wal> offeredBy(Host from) {
    var own = postgres.wal.orElseThrow();
    var copies = canCopyFrom(from);
    if (copies && from.postgres.kept.observed().isPresent()) {
      return from.postgres.kept.servedTo(own);
    }
    return from.postgres.wal.filter(it ->
        from.postgres.phase == Postgres.Phase.STANDBY
            && (postgres.replication.canStreamFrom(from) || (copies && own.isPrefixOf(it))));
  }

  /** By streaming from another fenced standby, as long as the election orders it. */
  void fetch(ElectionOrders.Fetch fetch) {
    var from = world.host(fetch.from());
    if (world.mutation == Mutation.FETCHED_UNDER_A_NEWER_PROMISE) {
      var fetched = from.postgres.wal;
      host.agent()
          .later(
              world.dice.between(5_000, 2_000_000),
              () ->
                  postgres.wal =
                      postgres.phase == Postgres.Phase.STANDBY
                          ? fetched.or(() -> postgres.wal)
                          : postgres.wal);
    }
    current.after(
        200_000,
        () -> {
          var isWanted =
              supervisor.node().orders().fetch().equals(Optional.of(fetch))
                  && postgres.phase == Postgres.Phase.STANDBY;
          var fetched = isWanted ? offeredBy(from) : Optional.<Wal>empty();
          if (fetched.isPresent()) {
            world.marks.reached(Mark.FETCHED);
            postgres.wal = fetched;
          }
          measured(fetched.isPresent());
        });
  }
}
