package dev.matriarch.simulator.mutation;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The rules that can be switched off one at a time, each with a name and a sentence. */
public final class Rulebook {
  /**
   * A rule that can be disabled.
   *
   * @param off the mutation that disables it
   * @param sentence what the rule guarantees
   * @param isRare whether the resulting failure is too rare for random runs to find
   */
  public record Rule(Mutation off, String name, String sentence, boolean isRare) {}

  private static final List<Rule> ALL =
      Arrays.stream(Mutation.values()).flatMap(it -> it.rule().stream()).toList();

  private Rulebook() {}

  public static List<Rule> all() {
    return ALL;
  }

  public static Optional<Rule> named(String name) {
    return ALL.stream().filter(it -> it.name().equals(name)).findFirst();
  }
}
