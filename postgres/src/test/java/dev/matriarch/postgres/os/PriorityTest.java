package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.postgres.os.Priority.CpuUsage;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The priority belongs to a whole process, so each case starts a JVM. */
class PriorityTest {
  private static final String REPORT =
      """
      echo "agent threads: $(cut -d ')' -f 2 /proc/$PPID/task/*/stat | cut -d ' ' -f 18 | sort -n | uniq -c | sort -rn | awk 'NR == 1 { print $2 }')"
      echo "agent group: $(cut -d ' ' -f 3 /proc/$PPID/autogroup)"
      echo "agent locked: $(awk '/^VmLck/ { print ($2 > 0) }' /proc/$PPID/status)"
      echo "program: $(nice)"
      echo "program group: $(cut -d ' ' -f 3 /proc/$$/autogroup)"
      echo "program capabilities: $(awk '/^Cap(Inh|Prm|Amb)/ { print $2 }' /proc/$$/status | sort -u)"
      """;

  /** Raises its priority twice, and prints what a program that it starts reports. */
  static final class Agent {
    private Agent() {}

    static void main() {
      Priority.raise(() -> {});
      Priority.raise(() -> {});
      var program = PgCommand.of(Optional.empty(), List.of("bash", "-c", REPORT));
      System.out.println(
          switch (program.runToSuccess(Duration.ofSeconds(30))) {
            case Outcome.Done(var output) -> output;
            case Outcome.Failed(var reason) -> reason;
          });
    }
  }

  /** Changes its autogroup just before, so that the kernel refuses the next change. */
  static final class RateLimitedAgent {
    private RateLimitedAgent() {}

    static void main() {
      // Loading these classes takes longer than the limit lasts.
      var _ = Priority.isWanted();
      var _ = PosixCalls.setNice(0, -20);
      try {
        Files.writeString(Path.of("/proc/self/autogroup"), "-19");
      } catch (IOException | RuntimeException alreadyLimited) {
        // Another process has had the same effect.
      }
      Agent.main();
    }
  }

  @Test
  void aRefusedChangeOfTheAutogroupDoesNotPreventTheRest() throws Exception {
    assertThat(run(RateLimitedAgent.class, "+sys_nice,+ipc_lock"))
        .contains("agent threads: -20", "agent locked: 1");
  }

  @Test
  void withTheCapabilitiesOfTheUnitTheAgentHasPriorityAndItsProgramsDoNot() throws Exception {
    var said = run(Agent.class, "+sys_nice,+ipc_lock");

    assertThat(said)
        .contains(
            "agent threads: -20",
            "agent locked: 1",
            "program: 0",
            "program capabilities: 0000000000000000")
        .noneMatch(it -> it.contains("could not"));
    if (Files.exists(Path.of("/proc/self/autogroup"))) {
      assertThat(said).contains("agent group: -20", "program group: 0");
    }
  }

  @Test
  void anAgentWithoutTheCapabilitiesWarnsOnceAndRuns() throws Exception {
    var said = run(Agent.class, "-sys_nice,-ipc_lock");

    assertThat(said).contains("agent locked: 0", "program capabilities: 0000000000000000");
    assertThat(said)
        .filteredOn(it -> it.contains("could not"))
        .singleElement()
        .asString()
        .contains("CAP_SYS_NICE", "CAP_IPC_LOCK");
  }

  @Test
  void onlyLastingLoadCountsAsSpinningAndOnlyRestEndsIt() {
    assertThat(CpuUsage.NORMAL.after(2).after(0.5).after(2)).isEqualTo(CpuUsage.HIGH);
    assertThat(CpuUsage.NORMAL.after(0.9).after(0.9)).isEqualTo(CpuUsage.SPINNING);
    assertThat(CpuUsage.SPINNING.after(0.5)).isEqualTo(CpuUsage.SPINNING);
    assertThat(CpuUsage.SPINNING.after(0.1)).isEqualTo(CpuUsage.NORMAL);
  }

  @Test
  void aSlowStartIsNotSpinning() {
    assertThat(CpuUsage.HIGH.after(0.9, Duration.ofSeconds(5))).isEqualTo(CpuUsage.NORMAL);
    assertThat(CpuUsage.HIGH.after(0.9, Duration.ofMinutes(1))).isEqualTo(CpuUsage.SPINNING);
  }

  /** Root without its privileges stands in for the unit's user, who may not read the classes. */
  private static List<String> run(Class<?> main, String capabilities)
      throws IOException, InterruptedException {
    var probe = new ProcessBuilder("setpriv", "--inh-caps=+sys_nice,+ipc_lock", "true");
    assumeTrue(
        PosixCalls.effectiveUser() == 0 && probe.start().waitFor() == 0,
        "requires root with CAP_SYS_NICE and CAP_IPC_LOCK");
    var command = new ArrayList<>(List.of("setsid", "prlimit", "--nice=0", "--memlock=0"));
    command.addAll(
        List.of(
            "setpriv",
            "--securebits=+noroot",
            "--inh-caps=" + capabilities,
            "--ambient-caps=" + capabilities,
            Path.of(System.getProperty("java.home"), "bin/java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "-Dmatriarch.nice=-20",
            "-cp",
            System.getProperty("java.class.path"),
            main.getName()));
    var agent = new ProcessBuilder(command).redirectErrorStream(true).start();
    var outputTail = new String(agent.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(agent.waitFor()).as(outputTail).isZero();
    return outputTail.lines().toList();
  }
}
