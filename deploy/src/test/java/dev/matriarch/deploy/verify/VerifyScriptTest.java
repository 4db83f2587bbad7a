package dev.matriarch.deploy.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code deploy/verify} selects, in a repository that holds only the scripts. */
class VerifyScriptTest {
  private static final String BACKUP = "backup/src/main/java/dev/matriarch/backup/";
  private static final String ACTORS = "actors/src/main/java/dev/matriarch/actors/";
  private static final String COMMIT =
      "git add -A && git -c user.name=test -c user.email=test@example.org commit -qm test";

  private final Path repository;

  VerifyScriptTest(@TempDir Path repository) {
    this.repository = repository;
  }

  @BeforeEach
  void copyTheScripts() throws Exception {
    run(0, "env -C \"$SOURCE\" cp -a --parents deploy/{verify,lib,src/main/dist/libexec} \"$PWD\"");
    run(0, "echo target >.gitignore && git init -q && " + COMMIT);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "-q --postgresql 17 | pure server cluster",
        "--suite etcd,postgres --suite=etcd | postgres etcd",
        "-Dsim.seeds=0-9 | pure server cluster simulation",
        "--explore 10 | explore",
        "--explore 1 --suite simulation | simulation explore",
        "-Dtest=FailoverTest | named",
        "--default --suite postgres | pure server cluster postgres",
        "--measurement | timing-slots grown figures"
      })
  void theOptionsSelectPhasesAndSuites(String options, String expected) throws Exception {
    assertThat(list(options)).containsExactly(expected.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--suite | Choose from: simulation",
        "--suite etcd,post.* | there is no suite \"post.*\"",
        "--explore 0 | a number of minutes",
        "--explore | a number of minutes",
        "--postgresql 9 | from 13 to 19",
        "--changed nowhere | \"nowhere\" is not a revision"
      })
  void anInvalidOptionIsRefused(String options, String message) throws Exception {
    assertThat(run(2, "deploy/verify --list " + options))
        .singleElement()
        .asString()
        .contains(message);
  }

  @Test
  void aClassThatDidNotEndIsNamed() throws Exception {
    write(
        "maven.log",
        """
        [INFO] Running dev.matriarch.HangingTest
        [INFO] Running dev.matriarch.FailingTest
        [ERROR] Tests run: 1, Failures: 1, Time elapsed: 7 s <<< FAILURE! -- in dev.matriarch.FailingTest
        """);
    assertThat(run(0, "awk -f deploy/lib/verify/unfinished.awk maven.log"))
        .singleElement()
        .asString()
        .startsWith("failed\tdev.matriarch.HangingTest\t");
  }

  @Test
  void documentationTouchesNoSuite() throws Exception {
    write("docs/new page.md", "");
    assertThat(run(0, "deploy/verify --list --changed HEAD"))
        .singleElement()
        .asString()
        .contains("touch no suite");
  }

  @Test
  void committedAndUncommittedChangesSelectTheSuitesOfTheLongestPath() throws Exception {
    write(BACKUP + "job/A.java", "");
    run(0, COMMIT);
    write("upgrade/src/main/java/dev/matriarch/upgrade/B.java", "");
    assertThat(list("--changed HEAD~"))
        .containsExactly(
            "archive",
            "restore",
            "upgrade",
            "upgrade-faults",
            "interop",
            "grown",
            "sweep-backup",
            "adoption");
    assertThat(list("--changed")).containsExactly("upgrade", "upgrade-faults", "interop", "grown");
  }

  @Test
  void aMovedFileCountsWhereItWas() throws Exception {
    write(BACKUP + "job/A.java", "class A {}");
    run(0, COMMIT + " && mkdir docs && git mv " + BACKUP + "job/A.java docs");
    assertThat(list("--changed HEAD"))
        .containsExactly("archive", "restore", "interop", "sweep-backup", "adoption");
  }

  @Test
  void aTestSelectsItsOwnSuitesAndAFixtureThoseOfItsModule() throws Exception {
    write("http/src/test/ATest.java", "@Tag(\"clients\")\n");
    run(0, COMMIT);
    write("http/src/test/BTest.java", "  @Tag(\"timing\")\n");
    assertThat(list("--changed HEAD")).containsExactly("timing");
    write("http/src/test/Fixture.java", "");
    assertThat(list("--changed HEAD")).containsExactly("timing", "clients");
  }

  @Test
  void aFileWithoutARowSelectsEverySuite() throws Exception {
    write("pom.xml", "");
    var all = list("--all");
    assertThat(all).startsWith("pure", "server", "cluster", "simulation").endsWith("regressions");
    assertThat(list("--changed HEAD")).isEqualTo(all.subList(3, all.size()));
  }

  @Test
  void theFourTiersContainEverySuite() throws Exception {
    assertThat(list("--search --release --features --measurement")).containsAll(list("--all"));
  }

  @Test
  void aRuleSelectsNoPackageSuiteAndTheDurationIsShown() throws Exception {
    write(
        "protocol/src/main/java/dev/matriarch/protocol/lifecycle/leadership/VirtualIpRules.java",
        "");
    assertThat(run(0, "deploy/verify --list --changed HEAD").getFirst())
        .matches("About \\d+ min after the build: simulation \\d+, clients \\d+, drivers \\d+.");
    write("protocol/src/main/java/dev/matriarch/protocol/lifecycle/NodeMachine.java", "");
    assertThat(list("--changed HEAD"))
        .contains("failover", "etcd")
        .doesNotContain("rpm", "deb", "grown");
  }

  @Test
  void aPassHoldsUntilAnInputOrAnOptionChanges() throws Exception {
    var both = "--suite etcd,restore";
    write(BACKUP + "job/A.java", "");
    pass("restore");
    write("docs/page.md", "");
    write(ACTORS + "etcd/B.java", "");
    run(0, COMMIT);
    assertThat(list(both)).containsExactly("etcd");
    assertThat(run(0, "deploy/verify --list " + both).getFirst())
        .contains("restore", "not run again");
    assertThat(list(both + " --again")).contains("restore");
    assertThat(list(both + " --postgresql 13")).contains("restore");
    write(BACKUP + "job/A.java", "class A {}");
    assertThat(list(both)).contains("restore");
  }

  @Test
  void theDefaultCommandIgnoresPasses() throws Exception {
    pass("pure");
    assertThat(list("--release")).startsWith("server");
    assertThat(list("")).startsWith("pure");
  }

  /** Records a pass with the script's own functions. */
  private void pass(String phase) throws Exception {
    run(
        0,
        "mkdir -p target/passes && source deploy/verify --default --suite restore --list &&"
            + " remember_pass "
            + phase);
  }

  private void write(String name, String text) throws IOException {
    var file = repository.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, text);
  }

  private List<String> list(String options) throws Exception {
    return run(0, "deploy/verify --list 2>/dev/null " + options);
  }

  private List<String> run(int status, String command) throws Exception {
    var builder = new ProcessBuilder("bash", "-c", command);
    // In a Git hook, these variables name the developer's repository.
    builder.environment().keySet().removeIf(it -> it.startsWith("GIT_"));
    builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
    builder.environment().put("SOURCE", Path.of("..").toAbsolutePath().toString());
    var process = builder.directory(repository.toFile()).redirectErrorStream(true).start();
    var lines = process.inputReader().lines().toList();
    assertThat(process.waitFor()).as("%s: %s", command, lines).isEqualTo(status);
    return lines;
  }
}
