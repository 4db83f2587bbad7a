package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** The cases of a sweep. All seeds have the same names and parts, under other circumstances. */
record Plan(long seed, RepositoryState repository) {
  /** Odd, so that each part gets all four roles. */
  private static final int DRAWN_PARTS = 9;

  static final int PARTS = DRAWN_PARTS + 3;

  private static final List<Load> LOADS = List.of(Load.values());
  private static final List<Mode> MODES = List.of(Mode.QUORUM, Mode.QUORUM, Mode.STRICT, Mode.ON);

  Plan(long seed) {
    this(seed, RepositoryState.NONE);
  }

  List<Case> all() {
    return IntStream.rangeClosed(1, PARTS).mapToObj(this::part).flatMap(List::stream).toList();
  }

  /** Counted from 1. The last three have only aimed cases, which bring their own repository. */
  List<Case> part(int number) {
    if (number <= DRAWN_PARTS) {
      return crossSection(number);
    }
    if (repository != RepositoryState.NONE) {
      return List.of();
    }
    return List.of(AimedCases.OPERATIONS, AimedCases.OTHER_CLUSTERS, ArchiveCases.ALL)
        .get(number - DRAWN_PARTS - 1);
  }

  private List<Case> crossSection(int number) {
    var part = new ArrayList<Case>(number == 1 ? AimedCases.REGRESSIONS : List.of());
    var index = 0;
    for (var procedure : Procedure.values()) {
      for (var step : procedure.steps()) {
        for (var victim : procedure.roles()) {
          if (index++ % DRAWN_PARTS == DRAWN_PARTS - number) {
            part.add(draw(procedure, step, victim));
          }
        }
      }
    }
    return part;
  }

  /** The case with this name, or those whose name begins with it and a slash. */
  List<Case> named(String name) {
    return all().stream().filter(it -> (it.name() + "/").startsWith(name + "/")).toList();
  }

  private Case draw(Procedure procedure, Step step, Role victim) {
    var name = String.join("/", procedure.option(), step.option(), victim.option());
    // By name, so that a new step does not change the other cases.
    var random = new SplittableRandom((seed << 32) + name.hashCode());
    while (true) {
      var mode = MODES.get(random.nextInt(MODES.size()));
      var load = LOADS.get(random.nextInt(LOADS.size()));
      var drawn =
          new Case(
              name,
              procedure,
              step,
              victim,
              mode,
              load,
              random.nextInt(1, 15),
              Condition.draw(random));
      if (fitsProcedure(drawn) && reachesStep(drawn)) {
        return repository == RepositoryState.NONE ? drawn : drawn.without(Condition.ARCHIVE);
      }
    }
  }

  private static boolean fitsProcedure(Case drawn) {
    if (drawn.procedure() != Procedure.FAILOVER) {
      return drawn.load() != Load.SPLIT_RECORD && !drawn.has(Condition.POSTMASTER_KILLED);
    }
    // A host cannot lose its power twice.
    var hasVictim = drawn.victim() != Role.OLD_PRIMARY || drawn.has(Condition.POSTMASTER_KILLED);
    return hasVictim && (drawn.load() != Load.SPLIT_RECORD || drawn.fillMb() >= 9);
  }

  private static boolean reachesStep(Case drawn) {
    // Otherwise a crashed primary may be restarted in place.
    if (drawn.has(Condition.POSTMASTER_KILLED) && drawn.mode() == Mode.ON) {
      return false;
    }
    return switch (drawn.step()) {
      case FENCED -> !drawn.has(Condition.ETCD);
      case WAL_TRANSFER ->
          !drawn.has(Condition.ETCD)
              && drawn.has(Condition.NOFAILOVER)
              && drawn.mode() != Mode.ON
              && drawn.load() == Load.BULK;
      case FIRST_COMMIT -> drawn.load() != Load.IDLE;
      case SYNCHRONOUS -> drawn.mode() != Mode.ON;
      default -> true;
    };
  }
}
