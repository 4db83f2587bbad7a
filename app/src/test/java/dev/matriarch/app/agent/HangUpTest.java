package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests SIGHUP handling in a separate process, started as the launcher starts an agent. */
final class HangUpTest {
  /** The main class of that process. */
  static final class Listening {
    private Listening() {}

    public static void main(String[] arguments) throws InterruptedException {
      var heard = new CountDownLatch(1);
      Signals.onHangUp(() -> {
        System.out.println("heard");
        heard.countDown();
      });
      System.out.println("listens");
      heard.await();
    }
  }

  @Test
  void aSignalThatWasIgnoredIsHeardAndEndsNothing() throws Exception {
    var java = Path.of(System.getProperty("java.home"), "bin/java").toString();
    var command =
        "trap '' HUP; exec %s -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED -cp '%s' '%s'"
            .formatted(java, System.getProperty("java.class.path"), Listening.class.getName());
    var process = new ProcessBuilder(List.of("bash", "-c", command)).start();
    try (var said = process.inputReader(StandardCharsets.UTF_8)) {
      assertThat(said.readLine()).isEqualTo("listens");
      var kill = new ProcessBuilder("kill", "-HUP", Long.toString(process.pid())).start();
      assertThat(kill.waitFor()).isZero();
      assertThat(said.readLine()).isEqualTo("heard");
      assertThat(process.waitFor(10, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
