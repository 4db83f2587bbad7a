package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.os.OsProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** The scripts answer {@code --help} from the files in {@code help}, which needs no build. */
class HelpTest {
  @ParameterizedTest
  @CsvSource({
    "bench, bench.Benchmark",
    "chaos, chaos.Chaos",
    "planted, planted.Planted",
    "takeover, store.Takeover",
    "upgrade, upgrade.Upgrade"
  })
  void aScriptPrintsTheHelpOfItsProgram(String script, String name) throws Exception {
    var program = Class.forName("dev.matriarch.multijvm." + name);
    var help = new CommandLine(program).getUsageMessage(CommandLine.Help.Ansi.OFF);
    if (Boolean.getBoolean("golden.rewrite")) {
      Files.writeString(Path.of("help", program.getSimpleName() + ".txt"), help);
    }
    assertThat(OsProcess.require(List.of("./" + script, "--help")).strip())
        .as("to update the file, run this test with -Dgolden.rewrite")
        .isEqualTo(help.strip());
  }
}
