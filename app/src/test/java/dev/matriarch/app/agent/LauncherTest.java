package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the launcher script with a fake {@code java} that prints its arguments. The file {@code
 * probe} sets the exit status of the AOT cache check.
 */
final class LauncherTest {
  @TempDir private Path folder = Path.of("");

  /** What the launcher printed, the arguments of Java line by line, and the status. */
  private record Started(long pid, int status, List<String> out, String err) {
    boolean usesCache() {
      return out.stream().anyMatch(argument -> argument.startsWith("-XX:AOTCache="));
    }
  }

  @BeforeEach
  void install() throws IOException {
    var home = folder.resolve("home");
    Files.createDirectories(home.resolve("bin"));
    Files.createDirectories(home.resolve("lib"));
    Files.createDirectories(home.resolve("libexec"));
    Files.copy(Path.of("../deploy/src/main/dist/bin/matriarch"), home.resolve("bin/matriarch"));
    Files.copy(
        Path.of("../deploy/src/main/dist/libexec/prepare.sh"), home.resolve("libexec/prepare.sh"));
    Files.writeString(home.resolve("lib/matriarch-deploy-1.jar"), "jar");
    java("25.0.3");
    Files.createDirectories(folder.resolve("cache"));
    probeEndsWith(0);
  }

  private void java(String version) throws IOException {
    var java = Files.createDirectories(folder.resolve("jdk/bin")).resolve("java");
    Files.writeString(
        java,
        """
        #!/bin/bash
        for argument; do
          if [[ $argument == -XX:AOTMode=on ]]; then
            echo probe >>%1$s/probes
            exit "$(<%1$s/probe)"
          fi
        done
        printf '%%s\\n' "pid=$$" "nice=$(nice)" "ignored=$(grep SigIgn /proc/$$/status)" "notify=$NOTIFY_SOCKET" "$@"
        """
            .formatted(folder));
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.createDirectories(folder.resolve("jdk/lib"));
    Files.writeString(folder.resolve("jdk/lib/modules"), "modules");
    Files.writeString(folder.resolve("jdk/release"), "JAVA_VERSION=\"" + version + "\"\n");
  }

  private void probeEndsWith(int status) throws IOException {
    Files.writeString(folder.resolve("probe"), status + "\n");
  }

  private long probes() throws IOException {
    var file = folder.resolve("probes");
    return Files.exists(file) ? Files.readAllLines(file).size() : 0;
  }

  private Started launch(String... arguments) throws IOException, InterruptedException {
    return launchWith("", arguments);
  }

  private Started launchWith(String ownOptions, String... arguments)
      throws IOException, InterruptedException {
    return launchWith(Map.of("MATRIARCH_JAVA_OPTIONS", ownOptions), arguments);
  }

  private Started launchWith(Map<String, String> variables, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(folder.resolve("home/bin/matriarch").toString()));
    command.addAll(List.of(arguments));
    var err = folder.resolve("err");
    var builder = new ProcessBuilder(command).redirectError(err.toFile());
    builder.environment().put("MATRIARCH_JAVA_HOME", folder.resolve("jdk").toString());
    builder.environment().put("MATRIARCH_CACHE_DIR", folder.resolve("cache").toString());
    builder.environment().putAll(variables);
    builder.environment().put("NOTIFY_SOCKET", "@systemd");
    var process = builder.start();
    var out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Started(
        process.pid(), process.waitFor(), out.lines().toList(), Files.readString(err));
  }

  private Path makeCache() throws IOException, InterruptedException {
    var cache = Path.of(launch("prepare", "--where").out().getFirst());
    return Files.writeString(cache, "cache");
  }

  /** As if nothing had been started for a minute. */
  private void letAMinutePass() throws IOException {
    try (var files = Files.list(folder.resolve("cache"))) {
      for (var file : files.filter(it -> it.toString().contains(".started.")).toList()) {
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minusSeconds(60)));
      }
    }
  }

  @Test
  void theAgentBecomesTheProcessOfTheLauncher() throws Exception {
    var started = launch("run", "a b.yml");

    assertThat(started.status()).isZero();
    assertThat(started.err()).isEmpty();
    assertThat(started.out()).contains("pid=" + started.pid());
    assertThat(started.out()).contains("-Dmatriarch.home=" + folder.resolve("home"));
    assertThat(started.out()).contains("-XX:+UseSerialGC", "-Xmx512m", "-XX:TieredStopAtLevel=1");
    assertThat(started.out().subList(started.out().size() - 2, started.out().size()))
        .containsExactly("run", "a b.yml");
    assertThat(started.usesCache()).isFalse();
  }

  /** If PostgreSQL inherited NOTIFY_SOCKET, it would report its own readiness to systemd. */
  @Test
  void onlyTheAgentGetsTheNotifySocketOfSystemd() throws Exception {
    assertThat(launch("run", "a.yml").out()).contains("-Dmatriarch.notify=@systemd", "notify=");
  }

  /** If the test itself ignores SIGHUP, as under nohup, all commands inherit that. */
  @Test
  void onlyTheAgentOutlivesAHangUp() throws Exception {
    var inherited = ignoresHangUp(Files.readAllLines(Path.of("/proc/self/status")), "SigIgn:");

    assertThat(ignoresHangUp(launch("run", "a.yml").out(), "ignored=")).isTrue();
    assertThat(ignoresHangUp(launch("list").out(), "ignored=")).isEqualTo(inherited);
  }

  /**
   * The launcher blocks while it looks for Java, because the JDK's release file is a pipe without a
   * writer.
   */
  @Test
  void aHangUpDoesNotEndAnAgentThatIsBeingStarted() throws Exception {
    var release = folder.resolve("jdk/release");
    var version = Files.readString(release);
    Files.delete(release);
    assertThat(new ProcessBuilder("mkfifo", release.toString()).start().waitFor()).isZero();
    var starting =
        CompletableFuture.supplyAsync(() -> {
          try {
            return launch("run", "a.yml");
          } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });

    try (var pipe = Files.newBufferedWriter(release)) {
      ProcessHandle.current().children().forEach(LauncherTest::hangUp);
      var file = Files.writeString(folder.resolve("version"), version);
      Files.move(file, release, StandardCopyOption.REPLACE_EXISTING); // it is read once more
      pipe.write(version);
    }

    assertThat(starting.get(10, TimeUnit.SECONDS).out()).contains("a.yml");
  }

  private static void hangUp(ProcessHandle launcher) {
    try {
      var _ = new ProcessBuilder("kill", "-HUP", Long.toString(launcher.pid())).start().waitFor();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean ignoresHangUp(List<String> lines, String field) {
    var mask =
        lines.stream()
            .filter(line -> line.startsWith(field))
            .map(line -> line.replaceAll(".*\\s", ""))
            .findFirst()
            .orElseThrow();
    return Long.parseUnsignedLong(mask, 16) % 2 == 1;
  }

  @Test
  void onlyTheAgentIsGivenANiceValue() throws Exception {
    assertThat(launch("run", "a.yml").out()).contains("-Dmatriarch.nice=-20");
    assertThat(launchWith(Map.of("MATRIARCH_NICE", "0"), "run").out())
        .contains("-Dmatriarch.nice=0");
    assertThat(launch("list").out()).noneMatch(it -> it.contains("matriarch.nice"));
  }

  @Test
  void javaStartsWithPriorityOnlyBesideARunningGuardianAndNotInACrashLoop() throws Exception {
    var probe = new ProcessBuilder("bash", "-c", "renice --priority -20 -p $$");
    assumeTrue(probe.start().waitFor() == 0, "requires CAP_SYS_NICE");
    var data = folder.resolve("data").toString();
    var file = Files.writeString(folder.resolve("a.yml"), "data_dir: " + data).toString();
    assertThat(launch("run", file).out()).doesNotContain("nice=-20");
    letAMinutePass();

    var guardian = new ProcessBuilder("bash", "-c", "read", "guardian", "--data", data).start();
    try {
      assertThat(launch("run", file).out()).contains("nice=-20");
      assertThat(launch("run", file).out()).doesNotContain("nice=-20");
    } finally {
      guardian.destroy();
    }
  }

  @Test
  void onlyTheAgentOfARunningPrimaryDoesNotCompileAhead() throws Exception {
    var data = Files.createDirectory(folder.resolve("data"));
    var file = Files.writeString(folder.resolve("a.yml"), "data_dir: " + data).toString();
    var flag = "-XX:-AOTReplayTraining";
    assertThat(launch("run", file).out()).contains(file).doesNotContain(flag);

    var guardian =
        new ProcessBuilder("bash", "-c", "read", "guardian", "--data", data.toString()).start();
    try {
      assertThat(launch("run", file).out()).contains(flag);
      Files.createFile(data.resolve("standby.signal"));
      assertThat(launch("run", file).out()).contains(file).doesNotContain(flag);
    } finally {
      guardian.destroy();
    }
  }

  @Test
  void aNiceValueOutOfRangeIsRefused() throws Exception {
    var started = launchWith(Map.of("MATRIARCH_NICE", "-21"), "run", "a.yml");

    assertThat(started.status()).isEqualTo(1);
    assertThat(started.err()).contains("MATRIARCH_NICE must be a number from -20 to 0, not '-21'");
  }

  @Test
  void aCacheIsProbedOnceAndThenUsed() throws Exception {
    makeCache();

    assertThat(launch("run", "a.yml").usesCache()).isTrue();
    letAMinutePass();
    assertThat(launch("run", "a.yml").usesCache()).isTrue();
    assertThat(probes()).isEqualTo(1);
  }

  @Test
  void aCacheThatCameWithTheJarsIsUsedAtOnce() throws Exception {
    var cache = makeCache();
    var shipped = Files.createDirectories(folder.resolve("home/cache"));
    Files.move(cache, shipped.resolve(cache.getFileName()));
    Files.delete(folder.resolve("cache"));

    assertThat(launch("run", "a.yml").usesCache()).isTrue();
    assertThat(probes()).isZero();
    assertThat(launch("run", "a.yml").usesCache()).isFalse(); // a quick restart suspects the cache
  }

  @Test
  void machineCodeIsNotCached() throws Exception {
    assertThat(launch("run", "a.yml").out())
        .containsSubsequence("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching");
  }

  @Test
  void aCacheThatTheJvmRefusesIsNotUsed() throws Exception {
    makeCache();
    probeEndsWith(1);

    var started = launch("run", "a.yml");

    assertThat(started.usesCache()).isFalse();
    assertThat(started.status()).isZero();
    assertThat(started.err()).contains("this JVM rejects it (run matriarch prepare to rebuild it)");
  }

  @Test
  void aCacheThatChangedIsProbedAgain() throws Exception {
    var cache = makeCache();
    launch("run", "a.yml");
    letAMinutePass();
    Files.writeString(cache, "x", StandardOpenOption.APPEND);
    probeEndsWith(134);

    assertThat(launch("run", "a.yml").usesCache()).isFalse();
    assertThat(probes()).isEqualTo(2);
  }

  @Test
  void anAgentThatIsStartedAgainAtOnceRunsWithoutTheCacheOnce() throws Exception {
    makeCache();

    assertThat(launch("run", "a.yml").usesCache()).isTrue();
    assertThat(launch("run", "b.yml").usesCache()).isTrue();
    var again = launch("run", "a.yml");
    assertThat(again.usesCache()).isFalse();
    assertThat(again.err()).contains("without the AOT cache, in case it caused a crash");
    assertThat(launch("run", "a.yml").usesCache()).isTrue();
  }

  @Test
  void aCommandUsesItsOwnCacheUnlessAnotherUserCouldReplaceIt() throws Exception {
    var cache = Path.of(makeCache() + ".commands");
    assertThat(launch("list").usesCache()).isFalse();

    Files.writeString(cache, "cache");
    assertThat(launch("list").out()).contains("-XX:AOTCache=" + cache);

    Files.setAttribute(folder.resolve("cache"), "unix:uid", 65534);
    var started = launch("list");
    assertThat(started.usesCache()).isFalse();
    assertThat(started.err()).isEmpty();
  }

  private void giveToPostgres(Path path) throws IOException {
    Files.setAttribute(folder, "unix:mode", 0755);
    Files.setOwner(
        path,
        path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
  }

  @Test
  void rootLoadsNoCacheBelowADirectoryOfPostgres() throws Exception {
    Files.writeString(Path.of(makeCache() + ".commands"), "cache");
    giveToPostgres(folder);

    assertThat(launch("list").usesCache()).isFalse();
    assertThat(launch("run", "a.yml").usesCache()).isFalse();
    assertThat(folder.resolve("cache").toFile().list()).hasSize(2);
  }

  @Test
  void rootPreparesAsTheOwnerOfTheCacheDirectory() throws Exception {
    var cache = makeCache();
    var other = Files.writeString(folder.resolve("other"), "root's");
    Files.createSymbolicLink(cache.resolveSibling("lock"), other);
    giveToPostgres(folder.resolve("cache"));

    assertThat(launch("prepare").status()).isZero();
    assertThat(other).hasContent("root's");
    assertThat(Files.getOwner(Path.of(cache + ".verified")).getName()).isEqualTo("postgres");
  }

  @Test
  void aCacheHoldsForOneJavaOneSetOfJarsAndOneSetOfFlags() throws Exception {
    var cache = makeCache();

    assertThat(launchWith("-Xmx128m", "prepare", "--where").out()).doesNotContain(cache.toString());
    assertThat(launchWith("-Xmx128m", "run", "a.yml").out()).contains("-Xmx128m");
    java("25.0.4");
    assertThat(launch("prepare", "--where").out()).doesNotContain(cache.toString());
    java("25.0.3");
    assertThat(launch("prepare", "--where").out()).isNotEmpty();
    Files.writeString(folder.resolve("home/lib/other.jar"), "jar");
    assertThat(launch("prepare", "--where").out()).doesNotContain(cache.toString());
  }

  @Test
  void anotherJavaThanTwentyFiveIsNotTaken() throws Exception {
    java("17.0.15");

    assertThat(launch("list").out()).doesNotContain("list");
  }

  @Test
  void aDistributionWithoutItsJarSaysWhatToDo() throws Exception {
    Files.delete(folder.resolve("home/lib/matriarch-deploy-1.jar"));

    var started = launch("list");

    assertThat(started.status()).isEqualTo(1);
    assertThat(started.err()).contains("build or unpack the distribution again");
  }

  @Test
  void aValidationWithManyWarningsFinishes() throws Exception {
    var program = Files.writeString(folder.resolve("verbose"), "#!/bin/sh\nseq 100000\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();

    assertThat(new Launcher(program, Optional.empty()).validate()).isEmpty();
  }
}
