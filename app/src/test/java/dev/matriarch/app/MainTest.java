package dev.matriarch.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class MainTest {
  @Test
  void numbersAreNotFormattedInTheHostsLanguage() throws IOException {
    var java =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-cp",
                System.getProperty("java.class.path"),
                InTurkey.class.getName(),
                "--version")
            .redirectErrorStream(true)
            .start();

    assertThat(new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .endsWith("1.5\n");
  }

  static final class InTurkey {
    private InTurkey() {}

    static void main(String[] arguments) {
      Locale.setDefault(Locale.of("tr", "TR"));
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> System.out.println("%.1f".formatted(1.5))));
      Main.main(arguments);
    }
  }
}
