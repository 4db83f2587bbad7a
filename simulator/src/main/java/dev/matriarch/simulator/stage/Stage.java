package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The initial conditions of a run.
 *
 * @param witness the member without PostgreSQL, if any
 */
public record Stage(
    Dice dice,
    Setup setup,
    Surroundings surroundings,
    Layout layout,
    List<NodeId> members,
    Optional<NodeId> witness) {
  public Stage {
    members = List.copyOf(members);
  }

  public static Stage drawn(long seed, Mutation mutation) {
    var dice = new Dice(seed);
    var onlyDisturbed =
        mutation == Mutation.NONE ? dice.hits(0.05) : mutation.causesNeedlessFailovers();
    var synchronous = mutation.needsSynchronousMode().orElseGet(() -> dice.hits(0.5));
    var setup = onlyDisturbed ? Setup.onlyDisturbed(dice) : Setup.drawn(dice, synchronous);
    var members =
        IntStream.range(0, setup.size()).mapToObj(number -> new NodeId("n" + number)).toList();
    var witness = dice.hits(0.2) ? Optional.of(members.getLast()) : Optional.<NodeId>empty();
    var surroundings = Surroundings.drawn(new Dice(~seed), setup, mutation);
    var layout =
        onlyDisturbed
            ? Layout.flat()
            : Layout.drawn(seed, surroundings.policy().isPresent(), mutation);
    return new Stage(dice, setup, surroundings, layout, members, witness);
  }

  /** With a lease of a second, the node machine's waits are shortened to match. */
  public Conditions conditions() {
    var timeScale = setup.ttlMs() <= 1000 ? 0.2 : 1;
    return new Conditions(
        timeScale,
        setup.timing().drift(),
        setup.stopMaxUs(),
        setup.lateGuardianOrders(),
        surroundings.replayMaxUs(),
        surroundings.archive());
  }
}
