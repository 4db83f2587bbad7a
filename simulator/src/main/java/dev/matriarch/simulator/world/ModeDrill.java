package dev.matriarch.simulator.world;

import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Stops a healthy cluster and hands it back, while a standby may miss that. The last leader then
 * runs without an agent, so no failover, resume or reboot of the others may make one a primary.
 */
public final class ModeDrill {
  private static final long SECOND_US = 1_000_000;
  private static final long LOOK_EVERY_US = 200_000;
  private static final long WITHIN_US = 15 * SECOND_US;
  private static final int ATTEMPTS = 8;

  private final World<?> world;
  private final StandbyDrill.Cluster cluster;
  private final Dice dice;
  private Optional<Host> handedBack = Optional.empty();

  public ModeDrill(World<?> world, StandbyDrill.Cluster cluster) {
    this.world = world;
    this.cluster = cluster;
    dice = world.dice.stream("hand-back");
  }

  /** Whether the run of this seed ends with a hand-back. Other runs have an end of their own. */
  public static boolean isIn(long seed) {
    return !Slots.areIn(seed)
        && !Clients.areIn(seed)
        && !CandidateDrill.isIn(seed)
        && new Dice(seed).stream("has a hand-back").hits(0.4);
  }

  /** The command may fail, so only a mark shows that it works. */
  public void handBack() {
    var leader = primary();
    if (leader.isEmpty() || !enter(leader.get(), Mode.STOPPED)) {
      return;
    }
    var last = leader.get();
    var others = world.hosts().stream().<Host>map(it -> it).filter(it -> !it.equals(last)).toList();
    if (!await(() -> !last.postgres.runs())) {
      return;
    }
    if (dice.hits(0.7)) {
      miss(dice.of(others));
    }
    if (!enter(last, Mode.HANDING_BACK) || !enter(last, Mode.HANDED_BACK)) {
      return;
    }
    last.note(() -> "*** is handed back, and its agent never returns");
    last.isKeptOff = true;
    last.crash(SECOND_US);
    handedBack = leader;
    for (var attempt = 0; attempt < ATTEMPTS; attempt++) {
      pass(dice.between(0, 4 * SECOND_US));
      tempt(others);
    }
    pass(WITHIN_US);
    world.marks.reached(Mark.HANDED_BACK);
  }

  private void miss(Host standby) {
    var forUs = dice.between(SECOND_US, 20 * SECOND_US);
    standby.note(() -> "*** misses the hand-back for %d us".formatted(forUs));
    if (dice.hits(0.5)) {
      standby.crash(forUs);
    } else {
      cluster.isolate(standby, forUs);
    }
  }

  private void tempt(List<Host> others) {
    var host = dice.of(others);
    switch ((int) dice.between(0, 3)) {
      case 0 -> ask(host, Mode.RUNNING);
      case 1 -> cluster.supervisor(host).ifPresent(_ -> host.crash(dice.between(0, SECOND_US)));
      default -> {
        host.note(() -> "*** an operator forces a failover");
        var request =
            new SwitchoverRequest(
                SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(host.id));
        cluster.supervisor(host).ifPresent(it -> it.switchOver(request, _ -> {}));
      }
    }
  }

  /** Asks this member for the mode until it has it, and returns whether that has worked. */
  public boolean enter(Host host, Mode wanted) {
    return await(() -> {
      var isEntered = record(host).filter(it -> it.mode() == wanted).isPresent();
      if (!isEntered) {
        ask(host, wanted);
      }
      return isEntered;
    });
  }

  /** As an agent does, this judges the request by the member's own record, which may be old. */
  private void ask(Host host, Mode wanted) {
    record(host)
        .filter(it -> Request.between(it.mode(), wanted).refusal(it.mode(), it.backend()).isEmpty())
        .ifPresent(it -> {
          host.note(() -> "*** an operator asks for the mode " + wanted);
          var config = wanted.storedIn(it.config(), it.stoppedLeader().orElse(host.id).value());
          ((Leadership) host.agent())
              .propose(new RecordChange.Configure(config, it.ttlMs(), Optional.of(it.config())));
        });
  }

  private Optional<ClusterRecord> record(Host host) {
    return cluster.supervisor(host).flatMap(it -> it.node().record());
  }

  /** The leader, if it runs the primary. */
  public Optional<Host> primary() {
    return world.hosts().stream()
        .<Host>map(it -> it)
        .filter(it -> it.postgres.isManagedPrimary())
        .filter(it -> cluster.supervisor(it).filter(own -> own.node().holdsLease()).isPresent())
        .findFirst();
  }

  /** Returns whether the condition has come true in time. */
  public boolean await(BooleanSupplier condition) {
    for (var spentUs = 0L; spentUs < WITHIN_US; spentUs += LOOK_EVERY_US) {
      if (condition.getAsBoolean()) {
        return true;
      }
      pass(LOOK_EVERY_US);
    }
    return false;
  }

  public void pass(long us) {
    world.time.runUntil(world.time.nowUs() + us, this::check);
  }

  private void check() {
    cluster.check();
    handedBack.ifPresent(last -> {
      for (var host : world.hosts()) {
        Violation.require(
            host.postgres.foreign || host.postgres.primaryOn().isEmpty(),
            () -> "%s is a primary, although %s was handed back".formatted(host.id, last.id));
      }
    });
  }
}
