package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks the documentation's diagram of election roles against the transitions in simulation runs.
 *
 * <p>{@code -Ddiagrams.update} rewrites it.
 */
class RoleDiagramTest {
  private static final Path PAGE = Path.of("../docs/development/election.md");
  private static final String BEGIN = "```mermaid\nstateDiagram-v2\n";
  private static final String END = "```";

  @Test
  void theDiagramShowsEveryTransitionOfTheSimulationRuns() throws IOException {
    var ways = new TreeSet<>(Runs.ofFirstSeeds().moves());
    var page = Files.readString(PAGE);
    var from = page.indexOf(BEGIN) + BEGIN.length();
    var to = page.indexOf(END, from);
    // Keep the rare transitions that only other runs have reached.
    var known = page.substring(from, to).lines().map(String::strip).toList();
    if (System.getProperty("diagrams.update") != null) {
      ways.addAll(known);
      var drawn = ways.stream().map("    %s\n"::formatted).collect(Collectors.joining());
      Files.writeString(PAGE, page.substring(0, from) + drawn + page.substring(to));
    } else {
      assertThat(known).containsAll(ways);
    }
  }
}
