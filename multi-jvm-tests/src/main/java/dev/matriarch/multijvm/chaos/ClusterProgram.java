package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.os.Program;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import picocli.CommandLine.Option;

/** The options shared by the programs that test one cluster under client load. */
public abstract class ClusterProgram extends Program {
  private static final DateTimeFormatter CLOCK = DateTimeFormatter.ofPattern("HH:mm:ss");

  @Option(names = "--nodes", paramLabel = "N", description = "3 (default) to 7")
  private int nodes = 3;

  @Option(
      names = "--witnesses",
      paramLabel = "N",
      description = "so many of the nodes vote and have no PostgreSQL: less than half (default: 0)")
  private int witnesses;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = "off, on, quorum (default), or strict: quorum with synchronous_mode_strict")
  private String modeName = "quorum";

  /**
   * The size of the cluster.
   *
   * @throws picocli.CommandLine.ParameterException if a number is out of range
   */
  public final Members members() {
    require("--nodes", nodes, 3, 7);
    require("--witnesses", witnesses, 0, (nodes - 1) / 2);
    return new Members(nodes, witnesses);
  }

  /**
   * The replication mode.
   *
   * @throws picocli.CommandLine.ParameterException if there is no such mode
   */
  public final Mode mode() {
    return choose("--mode", modeName, List.of(Mode.values()));
  }

  /** Prints a line with a timestamp. */
  public final void sayNow(String line) {
    say(LocalTime.now(ZoneId.systemDefault()).format(CLOCK) + " " + line);
  }
}
