package dev.matriarch.app;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Puts the commands before the options in {@code --help}, and ends each command's with examples.
 */
public final class HelpLayout {
  private static final String EXAMPLES = "examples";

  private HelpLayout() {}

  /** Call it after the commands were added. */
  static void apply(CommandLine program) {
    program.getSubcommands().values().stream().distinct().forEach(HelpLayout::addExamples);
    var usage = program.getCommandSpec().usageMessage();
    var keys = new ArrayList<>(usage.sectionKeys());
    keys.removeAll(List.of(SECTION_KEY_COMMAND_LIST_HEADING, SECTION_KEY_COMMAND_LIST));
    keys.add(keys.indexOf(SECTION_KEY_OPTION_LIST_HEADING), SECTION_KEY_COMMAND_LIST);
    usage.sectionKeys(keys).sectionMap().put(SECTION_KEY_COMMAND_LIST, _ -> Commands.overview());
  }

  private static void addExamples(CommandLine command) {
    var usage = command.getCommandSpec().usageMessage();
    var keys = new ArrayList<>(usage.sectionKeys());
    keys.add(EXAMPLES);
    usage
        .sectionKeys(keys)
        .sectionMap()
        .put(
            EXAMPLES,
            help -> {
              var lines = examples(help.commandSpec());
              return lines.isEmpty() ? "" : "\nExamples:\n" + String.join("\n", lines).indent(2);
            });
    command.getSubcommands().values().stream().distinct().forEach(HelpLayout::addExamples);
  }

  /** The lines of {@code examples.txt} that call this command or its subcommands. */
  public static List<String> examples(CommandSpec command) {
    try (var file = Objects.requireNonNull(HelpLayout.class.getResourceAsStream("examples.txt"))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(it -> (it + " ").startsWith(command.qualifiedName() + " "))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
