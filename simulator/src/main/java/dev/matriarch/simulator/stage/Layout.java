package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.sync.CrossSite;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;

/**
 * The topology of a simulated cluster. It has its own random numbers, so that a run without one
 * does not depend on it.
 *
 * @param cascades whether members have {@code replicatefrom} tags
 * @param passive whether a member is, at times, a delayed or archive-only standby
 * @param sites {@code synchronous_cross_site}; empty if members have no sites
 * @param standbyDrill whether the run ends with a demotion and a promotion of the cluster
 */
public record Layout(
    Dice dice, boolean cascades, boolean passive, Optional<CrossSite> sites, boolean standbyDrill) {
  public static Layout flat() {
    return new Layout(new Dice(0), false, false, Optional.empty(), false);
  }

  /**
   * Draws the layout of a seed.
   *
   * @param planned whether the real planner chooses the synchronous set
   */
  public static Layout drawn(long seed, boolean planned, Mutation mutation) {
    var dice = new Dice(Long.reverse(seed) + 1);
    return switch (mutation) {
      case NONE -> {
        var rule = dice.hits(0.4) ? CrossSite.REMOTE_ONLY : dice.of(List.of(CrossSite.values()));
        var sites = Optional.of(rule).filter(_ -> planned && dice.hits(0.4));
        yield new Layout(
            dice, dice.hits(0.2), dice.hits(0.1), sites, sites.isEmpty() && dice.hits(0.1));
      }
      case CHILD_STAYS_WITH_ITS_PARENT -> new Layout(dice, true, false, Optional.empty(), false);
      case UNFENCED_PROMISE_COUNTS -> new Layout(dice, false, true, Optional.empty(), false);
      case SECOND_SITE_OPTIONAL ->
          new Layout(dice, false, false, Optional.of(CrossSite.REMOTE_ONLY), false);
      case DEMOTED_WITHOUT_WAITING, SOURCE_NEVER_DIVERGES ->
          new Layout(dice, false, false, Optional.empty(), true);
      default -> flat();
    };
  }

  public boolean isFlat() {
    return !cascades && sites.isEmpty();
  }
}
