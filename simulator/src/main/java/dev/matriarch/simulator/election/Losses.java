package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.world.Postgres;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Destroys voter state and data, within the limits of {@link Remedies} and a few seconds apart. */
final class Losses {
  private static final long APART_US = 4_000_000;
  private static final long FORGOTTEN_MAX = 200;

  private final ElectionWorld world;
  private final Faults faults;
  private final Dice dice;
  private long nextAtUs;

  /** An earlier copy of the leader's data. */
  private Optional<Wal> backup = Optional.empty();

  private long backupGeneration;

  Losses(ElectionWorld world, Faults faults) {
    this.world = world;
    this.faults = faults;
    dice = world.dice.stream("losses");
  }

  void backUp() {
    if (dice.hits(0.1)) {
      world.hosts().stream()
          .filter(it -> it.lease().isPresent() && it.postgres.phase == Postgres.Phase.PRIMARY)
          .findFirst()
          .ifPresent(it -> {
            backup = it.postgres.wal;
            backupGeneration = it.postgres.generation;
          });
    }
  }

  /** Spaces the losses out, so that no message from the last lost state file is still in flight. */
  private boolean mayLoseStore(ElectionHost host) {
    var may =
        host.on
            && host.postgres.primaryOn().isEmpty()
            && world.time.nowUs() >= nextAtUs
            && world.remedies.mayLoseStore(host);
    if (may) {
      nextAtUs = world.time.nowUs() + APART_US;
    }
    return may;
  }

  void loseStore() {
    loseStore(faults.randomHost(), dice.between(50_000, 1_000_000));
  }

  boolean loseStore(ElectionHost host, long forUs) {
    var may = mayLoseStore(host);
    if (may) {
      faults.note(host, "its store is lost");
      world.marks.reached(Mark.STORE_LOST);
      host.crash(forUs);
      host.loseStore();
    }
    return may;
  }

  /** Restarts the agent without its voter state file, while PostgreSQL keeps running. */
  boolean exchangeStore(ElectionHost host) {
    var may = host.agent.isUp() && mayLoseStore(host);
    if (may) {
      faults.note(host, "its agent restarts without its store");
      world.marks.reached(Mark.STORE_LOST);
      host.loseStore();
      host.restartAgent(dice.between(1_000, 10_000));
    }
    return may;
  }

  void findStore() {
    findStore(faults.randomHost(), dice.between(50_000, 1_000_000));
  }

  boolean findStore(ElectionHost host, long forUs) {
    var may = host.lostDisk.isPresent() && mayLoseStore(host);
    if (may) {
      faults.note(host, "its lost store is found again");
      world.marks.reached(Mark.STORE_FOUND_AGAIN);
      host.crash(forUs);
      host.findStore();
    }
    return may;
  }

  /**
   * Removes a voter. If it is running it is added again at once, which makes two membership
   * changes.
   */
  void removeVoter() {
    var leader = faults.leaderOrRandomHost();
    if (leader.agent.isUp() && world.time.nowUs() >= nextAtUs) {
      nextAtUs = world.time.nowUs() + APART_US;
      var node = dice.of(List.copyOf(world.members()));
      faults.note(leader, "an operator takes the vote of " + node);
      leader.agent.ask(new RecordChange.RemoveVoter(node));
    }
  }

  private boolean mayLoseData(ElectionHost host, Mark how) {
    var may =
        host.on
            && host.postgres.wal.isPresent()
            && world.time.nowUs() >= nextAtUs
            && world.setup.synchronous()
            && world.remedies.mayLoseData(host);
    if (may) {
      nextAtUs = world.time.nowUs() + APART_US;
      world.marks.reached(how);
    }
    return may;
  }

  void wipe() {
    var host = faults.randomHost();
    if (mayLoseData(host, Mark.DATA_WIPED)) {
      faults.note(host, "its data are wiped");
      host.crash(dice.between(50_000, 1_000_000));
      host.postgres.wiped();
    }
  }

  /**
   * While a standby lags behind, another one gets its directory from an old backup; then the leader
   * is lost.
   */
  void restore() {
    var leader = faults.leaderOrRandomHost();
    var host = faults.randomHost();
    if (backup.isEmpty() || host == leader) {
      return;
    }
    var lags = dice.of(List.copyOf(world.hosts()));
    faults.cut(Set.of(new Network.Link(leader.id, lags.id)), 1_500_000);
    faults.soon(
        dice.between(50_000, 500_000),
        () -> {
          if (mayLoseData(host, Mark.DATA_RESTORED)) {
            faults.note(host, "its data are replaced by an old backup");
            host.crash(dice.between(5_000, 100_000));
            host.postgres.wiped();
            host.postgres.provided(backup.get(), false, backupGeneration);
            faults.soon(dice.between(0, 50_000), () -> faults.hangAndCutOff(leader));
          }
        });
  }

  /**
   * Rolls the WAL back to before a reported position, like a disk that ignores fsync. Two cases are
   * excluded. Without a record, the node learns too late that it is a new incarnation. And if it
   * had more WAL than it reported, an archive could restore enough to hide the rollback.
   */
  void rollBack() {
    var host = faults.randomHost();
    var reported =
        host.disk
            .reported()
            .filter(it ->
                host.postgres
                    .wal
                    .filter(wal -> wal.mayEndAt(it.timeline(), it.lsn().bytes() - FORGOTTEN_MAX))
                    .isPresent());
    var hidden =
        world.surroundings.archive() && reported.filter(it -> isAbove(host, it)).isPresent();
    if (reported.isPresent()
        && !hidden
        && host.disk.record().isPresent()
        && mayLoseData(host, Mark.DATA_SET_BACK)) {
      faults.note(host, "its data are set back");
      host.crash(dice.between(5_000, 100_000));
      host.postgres.setBackTo(reported.get().lsn().bytes() - dice.between(1, FORGOTTEN_MAX));
      faults.soon(
          dice.between(0, 600_000), () -> faults.hangAndCutOff(faults.leaderOrRandomHost()));
    }
  }

  /** PostgreSQL crashes between the election and the promotion, and a restart reaches less WAL. */
  void rollBackWinner(ElectionHost host) {
    var wal = host.postgres.wal.orElseThrow();
    var end = wal.end() - dice.between(1, FORGOTTEN_MAX);
    if (wal.mayEndAt(wal.timeline(), end) && mayLoseData(host, Mark.DATA_SET_BACK)) {
      faults.note(host, "loses WAL before its promotion");
      host.postgres.died();
      host.postgres.setBackTo(end);
    }
  }

  private static boolean isAbove(ElectionHost host, Position reported) {
    return host.postgres.wal.filter(it -> it.position().compareTo(reported) > 0).isPresent();
  }
}
