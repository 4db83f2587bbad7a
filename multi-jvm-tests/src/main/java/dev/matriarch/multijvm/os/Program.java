package dev.matriarch.multijvm.os;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The base class of this module's programs: {@code --help}, and exit status 2 with a short message
 * on a usage error.
 */
public abstract class Program implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this")
  @SuppressWarnings("UnusedVariable") // picocli reads it by reflection.
  private boolean help;

  /** Runs the program, and exits with its status. */
  protected static void main(Program program, String[] words) {
    System.exit(
        new CommandLine(program)
            .setParameterExceptionHandler(Program::tellWrongUse)
            .execute(words));
  }

  private static int tellWrongUse(ParameterException wrong, String[] words) {
    wrong
        .getCommandLine()
        .getErr()
        .printf("error: %s%n(--help shows what there is)%n", wrong.getMessage());
    return 2;
  }

  protected final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** Prints a line and flushes it. */
  public final void say(String line) {
    out().println(line);
    out().flush();
  }

  /**
   * Refuses a number out of range.
   *
   * @throws ParameterException if it is not between {@code min} and {@code max}
   */
  public final void require(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw wrong("%s: %d is not between %d and %d".formatted(option, value, min, max));
    }
  }

  /**
   * Looks up the value of an option.
   *
   * @throws ParameterException if none has this name
   */
  public final <T extends Choice> T choose(String option, String name, List<T> all) {
    var names = all.stream().map(Choice::option).toList();
    if (!names.contains(name)) {
      throw unknown(option, name, names);
    }
    return all.get(names.indexOf(name));
  }

  /** As {@link #choose}, for several names, in the order of {@code all}. No names means all. */
  public final <T extends Choice> List<T> chooseAll(
      String option, List<String> names, List<T> all) {
    var chosen = names.stream().map(it -> choose(option, it, all)).toList();
    return all.stream().filter(it -> names.isEmpty() || chosen.contains(it)).toList();
  }

  protected final ParameterException unknown(String option, String name, Iterable<String> known) {
    return wrong(
        "%s: '%s' does not exist. Choose from: %s."
            .formatted(option, name, String.join(", ", known)));
  }

  /** Creates the exception for a usage error. */
  public final ParameterException wrong(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
