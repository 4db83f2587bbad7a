package dev.matriarch.app.table;

import dev.matriarch.replacement.ResponseJson;
import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The option {@code --format} of a command whose result is one object instead of rows. In a format
 * for programs, standard output has only that object.
 */
public final class ResultOption {
  private enum Format {
    PRETTY,
    JSON,
    YAML
  }

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description =
          "Output format: ${COMPLETION-CANDIDATES}. With JSON and YAML, any messages go to standard"
              + " error.")
  private Format format = Format.PRETTY;

  public boolean isPretty() {
    return format == Format.PRETTY;
  }

  public boolean isJson() {
    return format == Format.JSON;
  }

  /** For progress, prompts and the result in words. */
  public PrintWriter messages() {
    return isPretty() ? command.commandLine().getOut() : command.commandLine().getErr();
  }

  /** Prints a response record, map or JSON tree, unless the format is for people. */
  public void print(Object result) {
    if (!isPretty()) {
      var tree = ResponseJson.tree(result);
      command.commandLine().getOut().println(isJson() ? tree.toString() : Table.yaml(tree));
    }
  }
}
