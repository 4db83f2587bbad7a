package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.life.LifeStep;
import dev.matriarch.multijvm.life.Mileage;
import dev.matriarch.multijvm.os.Program;
import java.io.File;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options with which {@code --life} looks for growth. */
final class MileageOptions {
  private static final int DEFAULT_MEGABYTES = 10;

  @Option(
      names = "--megabytes",
      paramLabel = "N",
      description =
          "with --life: add a table of this size and a steady load, and require that the agents'"
              + " resources and the failover time level off. Needs six times the size in /tmp")
  private Optional<Integer> megabytes = Optional.empty();

  @Option(
      names = "--timelines",
      paramLabel = "N",
      description =
          "with --life: first begin this many timelines by switchovers and partitions, however long"
              + " it takes. Other steps follow only with --steps, or for the rest of --minutes."
              + " Implies --megabytes "
              + DEFAULT_MEGABYTES)
  private Optional<Integer> timelines = Optional.empty();

  /** Empty without these options. */
  Optional<Mileage> mileage(Program program) {
    if (megabytes.isEmpty() && timelines.isEmpty()) {
      return Optional.empty();
    }
    var size = megabytes.orElse(DEFAULT_MEGABYTES);
    program.require("--megabytes", size, 1, 1_000_000);
    timelines.ifPresent(it -> program.require("--timelines", it, 1, 100_000));
    var mileage = new Mileage(size, timelines.orElse(0));
    var needed = mileage.megabytesFor(LifeStep.LOSS_OF_ALL_DATA);
    if (needed > freeMegabytes()) {
      throw program.wrong(
          "--megabytes %d needs %d MB in %s, but %d MB are free"
              .formatted(size, needed, directory(), freeMegabytes()));
    }
    return Optional.of(mileage);
  }

  /** Leaves out the steps that would fill the disk, and names them. */
  static List<LifeStep> fitting(List<LifeStep> steps, Mileage mileage, Program program) {
    var free = freeMegabytes();
    var tooLarge = steps.stream().distinct().filter(it -> mileage.megabytesFor(it) > free).toList();
    for (var step : tooLarge) {
      program.say(
          "leaving out %s, which needs %d MB in %s"
              .formatted(step.option(), mileage.megabytesFor(step), directory()));
    }
    return steps.stream().filter(it -> !tooLarge.contains(it)).toList();
  }

  private static File directory() {
    return new File(System.getProperty("java.io.tmpdir", "/tmp"));
  }

  private static long freeMegabytes() {
    return directory().getUsableSpace() >> 20;
  }
}
