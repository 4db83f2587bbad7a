package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.HelpLayout;
import dev.matriarch.app.Matriarch;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class CommandHelpTest {
  private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

  private static Stream<CommandLine> listedBelow(CommandLine parent) {
    return parent.getSubcommands().values().stream()
        .distinct()
        .filter(it -> !it.getCommandSpec().usageMessage().hidden())
        .flatMap(it -> Stream.concat(Stream.of(it), listedBelow(it)));
  }

  @Test
  void everyCommandShowsExamplesThatItAccepts() {
    var program = Matriarch.commandLine();
    assertThat(listedBelow(program))
        .hasSizeGreaterThan(40)
        .allSatisfy(command -> {
          var examples = HelpLayout.examples(command.getCommandSpec());
          assertThat(examples).as("%s in examples.txt", command.getCommandName()).isNotEmpty();
          assertThat(command.getUsageMessage()).contains(examples);
          for (var example : examples) {
            var words =
                WORD.matcher(example).results().skip(1).map(it -> it.group().replace("'", ""));
            assertThat(program.parseArgs(words.toArray(String[]::new)).asCommandLineList())
                .contains(command);
          }
        });
  }

  @Test
  void theCommandsAreGroupedBeforeTheOptions() {
    assertThat(Invoked.run("--help").out())
        .containsSubsequence(
            "Monitor:", "  doctor ", "Maintain:", "  switchover ", "Options:", "--url")
        .doesNotContain("  remove ", "demo-check");
  }

  @Test
  void helpIsACommand() {
    assertThat(Invoked.run("help")).isEqualTo(Invoked.run("--help"));
    assertThat(Invoked.run("help", "member", "add"))
        .isEqualTo(Invoked.run("member", "add", "--help"));
    assertThat(Invoked.run("help", "swichover")).isEqualTo(Invoked.run("swichover"));
    assertThat(Invoked.run("help", "member", "nothing").status()).isEqualTo(2);
  }

  @Test
  void removeWithoutMemberIsNoCommand() {
    assertThat(Invoked.run("remove", "db1").err()).contains("Did you mean 'member remove'?");
  }
}
