package dev.matriarch.simulator.world;

import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.LeaderLoss;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.CandidateMark;
import java.time.Duration;
import java.util.Optional;

/**
 * Gives the standbys of a healthy cluster different priorities and lasting faults, lets the cluster
 * settle, and cuts the leader's power. The forecast must name the winner, and no fault that is only
 * a preference may leave the cluster without a leader. A standby with another collation is promoted
 * only if an operator names it.
 *
 * <p>A settled cluster has idle clients, and clocks that keep the same pace.
 */
public final class CandidateDrill {
  private static final long LOOK_EVERY_US = 100_000;

  /** Every member has reported its state. */
  private static final long REPORTED_US = 5_000_000;

  /** Test connections have noticed and confirmed a fault, which the time scale does not shorten. */
  private static final long CONFIRMED_US = 22_000_000;

  private static final long ELECTED_WITHIN_US = 45_000_000;

  private final World<?> world;
  private final StandbyDrill.Cluster cluster;
  private final Dice dice;
  private Optional<Host> firstPromoted = Optional.empty();

  public CandidateDrill(World<?> world, StandbyDrill.Cluster cluster) {
    this.world = world;
    this.cluster = cluster;
    dice = world.dice.stream("candidate drill");
  }

  /** Whether the run of this seed ends with the drill. Slots and clients have their own. */
  public static boolean isIn(long seed) {
    return !Slots.areIn(seed)
        && !Clients.areIn(seed)
        && new Dice(seed).stream("has a candidate drill").hits(0.3);
  }

  /** Leaves the last leader switched off. */
  public void run() {
    for (var host : world.hosts()) {
      host.clock = host.clock.exactFrom(world.time.nowUs());
      host.hasIdleClients = true;
    }
    pass(REPORTED_US);
    var leader = primary();
    if (leader.isEmpty()
        || world.hosts().stream().anyMatch(it -> cluster.supervisor(it).isEmpty())
        || forecast(leader.get()).isEmpty()) {
      return; // the cluster has no successor even without these faults
    }
    world.testsConnections = true;
    var standbys =
        world.hosts().stream()
            .<Host>map(it -> it)
            .filter(it -> !it.equals(leader.get()) && !it.witness && it.tags().mayLead())
            .toList();
    standbys.forEach(this::alter);
    var upgrades = world.dice.stream("another collation");
    var upgraded = upgrades.hits(0.3) ? Optional.of(upgrades.of(standbys)) : Optional.<Host>empty();
    upgraded.ifPresent(CandidateDrill::upgrade);
    pass(CONFIRMED_US);
    if (upgraded.isPresent() && (upgrades.hits(0.3) || forecast(leader.get()).isEmpty())) {
      promoteByName(leader.get(), upgraded.get());
      return;
    }
    if (primary().equals(leader)) { // otherwise a late fault has changed the leader
      failOver(leader.get());
    }
  }

  private void alter(Host standby) {
    standby.tag("failover_priority", (int) dice.between(1, 2));
    var faults = standby.postgres.faults;
    faults.portBlocked = dice.hits(0.35);
    if (dice.hits(0.15)) {
      faults.logins = Optional.of(LoginFault.MISSING_LIBRARY);
    }
    if (dice.hits(0.25)) {
      standby.duties =
          new PrimaryDuties(false, Optional.empty(), Optional.of("cannot archive WAL"));
    }
    standby.note(() ->
        "*** priority %d, port blocked: %s, logins fail: %s, %s"
            .formatted(
                standby.tags().failoverPriority(),
                faults.portBlocked,
                faults.logins.isPresent(),
                standby.duties.failures()));
  }

  private static void upgrade(Host standby) {
    standby.duties = standby.duties.withCollationFault(Optional.of("it has another collation"));
    standby.note(() -> "*** has another collation");
  }

  /** The other faults may stand in the way, so only a mark shows that this works. */
  private void promoteByName(Host leader, Host upgraded) {
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(upgraded.id));
    cluster.supervisor(leader).ifPresent(it -> it.switchOver(request, _ -> {}));
    pass(CONFIRMED_US);
    if (primary().equals(Optional.of(upgraded))) {
      world.marks.reached(CandidateMark.OTHER_COLLATION_PROMOTED_BY_NAME);
    }
  }

  private void failOver(Host leader) {
    var forecast =
        forecast(leader)
            .orElseThrow(
                () -> new LivenessFailure("a preference leaves the forecast without a successor"));
    leader.note(() -> "*** loses power for good; the forecast names " + forecast);
    leader.isKeptOff = true;
    leader.crash(ELECTED_WITHIN_US);
    var boundUs = world.time.nowUs() + ELECTED_WITHIN_US;
    while (firstPromoted.isEmpty()) {
      if (world.time.nowUs() >= boundUs) {
        throw new LivenessFailure("there is no primary, although the forecast named " + forecast);
      }
      world.time.runUntil(world.time.nowUs() + LOOK_EVERY_US, this::watchPromotion);
    }
    var winner = firstPromoted.get();
    Violation.require(
        winner.id.equals(forecast),
        () -> "%s is promoted, although the forecast named %s".formatted(winner.id, forecast));
    Violation.require(
        winner.duties.collationFault().isEmpty(),
        () -> "%s is promoted, although it has another collation".formatted(winner.id));
    if (isUnusable(winner)) {
      world.marks.reached(CandidateMark.LAST_RESORT_PROMOTED);
    } else if (world.hosts().stream().anyMatch(it -> it.postgres.faults.portBlocked)) {
      world.marks.reached(CandidateMark.UNREACHABLE_STANDBY_PASSED_OVER);
    }
  }

  /** A winner whose logins fail may step down again at once. */
  private void watchPromotion() {
    cluster.check();
    firstPromoted = firstPromoted.or(this::primary);
  }

  private static boolean isUnusable(Host host) {
    return host.postgres.faults.portBlocked || host.postgres.faults.logins.isPresent();
  }

  private Optional<NodeId> forecast(Host leader) {
    return cluster
        .supervisor(leader)
        .map(it -> it.view().withLeaseUntil(leader.now().plus(Duration.ofSeconds(1))))
        .flatMap(view ->
            LeaderLoss.of(
                view,
                new Explanation.Limits(
                    view.settings().maximumLagOnFailoverBytes(), view.settings().synchronous()),
                leader.now()))
        .flatMap(LeaderLoss::successor);
  }

  private Optional<Host> primary() {
    return world.hosts().stream()
        .<Host>map(it -> it)
        .filter(it -> it.postgres.isManagedPrimary())
        .filter(host -> cluster.supervisor(host).filter(it -> it.node().holdsLease()).isPresent())
        .findFirst();
  }

  private void pass(long us) {
    world.time.runUntil(world.time.nowUs() + us, cluster::check);
  }
}
