package dev.matriarch.multijvm.upgrade;

import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Builds the distribution of another git revision in a temporary directory, and caches it.
 *
 * @param root the git repository
 * @param kept the cache, with one directory per revision
 */
record OlderBuild(Path root, Path kept, Consumer<String> say) {
  private static final Duration BUILD = Duration.ofMinutes(15);
  private static final Pattern RELEASE = Pattern.compile("last|\\d+\\.\\d+\\.\\d+");

  /**
   * The launcher of a Git revision, or of a release in {@code deploy/releases.txt}: its version, or
   * {@code last}.
   *
   * @throws IllegalArgumentException if there is no such revision
   * @throws IllegalStateException if the build fails; the message names the log
   */
  Path program(String revision) throws IOException {
    var commit = commit(revision);
    var home = kept.resolve(commit.substring(0, 12));
    var program = home.resolve("bin/matriarch");
    if (!Files.isExecutable(program)) {
      Files.createDirectories(kept);
      build(commit, home);
    }
    return program;
  }

  private String commit(String revision) {
    if (RELEASE.matcher(revision).matches()) {
      return commitOfRelease(revision);
    }
    try {
      return git("rev-parse", "--verify", "--quiet", "--end-of-options", revision + "^{commit}")
          .strip();
    } catch (IllegalStateException e) {
      throw new IllegalArgumentException("'%s' is no revision of %s".formatted(revision, root), e);
    }
  }

  private String commitOfRelease(String version) {
    try {
      return OsProcess.require(List.of(root.resolve("deploy/lib/release.sh").toString(), version))
          .strip();
    } catch (IllegalStateException e) {
      throw new IllegalArgumentException(
          String.valueOf(e.getMessage()).replaceFirst("(?s).*error: ", "").strip(), e);
    }
  }

  private String git(String... words) {
    var command = new ArrayList<>(List.of("git", "-C", root.toString()));
    command.addAll(List.of(words));
    return OsProcess.require(command);
  }

  private void build(String commit, Path home) throws IOException {
    var sources = Files.createTempDirectory("matriarch-build");
    var log = home.resolveSibling(home.getFileName() + ".log");
    say.accept("building %s in %s (the log is %s)".formatted(commit, sources, log));
    try {
      var archive = sources.resolve("sources.tar").toString();
      git("archive", "--format=tar", "--output=" + archive, commit);
      OsProcess.require(List.of("tar", "-x", "-C", sources.toString(), "-f", archive));
      maven(sources, log);
      // Copy and then rename, so that the cache never has a partial build.
      var copy = home.resolveSibling(home.getFileName() + ".new").toString();
      var made = sources.resolve("deploy/target/matriarch").toString();
      OsProcess.require(List.of("rm", "-rf", copy));
      OsProcess.require(List.of("cp", "-a", made, copy));
      OsProcess.require(List.of("mv", "-T", copy, home.toString()));
    } finally {
      OsProcess.run(List.of("rm", "-rf", sources.toString()));
    }
  }

  private static void maven(Path sources, Path log) {
    UncheckedFiles.delete(log);
    var words =
        List.of(
            "mvn",
            "-B",
            "-q",
            "-Dmaven.test.skip=true",
            "-Dexec.skip",
            "package",
            "-pl",
            "deploy",
            "-am");
    var environment = Map.of("JAVA25_HOME", System.getProperty("java.home"));
    try (var maven = new Launch(words).from(sources).with(environment).start(log)) {
      if (maven.awaitExit(BUILD) != 0) {
        throw new IllegalStateException("it could not be built; see " + log);
      }
    }
  }
}
