package dev.matriarch.deploy.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The tables of {@code deploy/verify} cover every test and every source directory. */
class SuiteTablesTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern TAG = Pattern.compile("(?m)^ *@(?:[a-z.]*)Tags?\\(\"?(.*?)\"?\\)");
  private static final Pattern SERVER =
      Pattern.compile(
          "\\b(Test|Mixed|Slot|Pooled|Upgraded|Sync)Cluster[.(]|extends WithPgBackRest\\b"
              + "|new (PgFixture|TestHost|FencedPair)\\(|TestInstance[.](create|in)\\("
              + "|(Chaos|Upgrade|Takeover)Run[.]run");

  @Test
  void everyTagIsAPhaseOrASuiteAndEverySuiteHasTests() throws IOException {
    // Scripts run these suites.
    var tags =
        new TreeSet<>(
            List.of(
                "platforms",
                "deb",
                "production",
                "adoption",
                "lifetime",
                "container",
                "rpm",
                "ansible",
                "regressions",
                "rolling",
                "grown-small",
                "fresh-seeds",
                "fresh-chaos",
                "fresh-life",
                "explorations",
                "busy",
                "figures"));
    for (var test : tests()) {
      TAG.matcher(Files.readString(test)).results().forEach(it -> tags.add(it.group(1)));
    }
    assertThat(tags).containsExactlyInAnyOrderElementsOf(suitesAnd("server", "cluster"));
  }

  @Test
  void noPureTestStartsPostgresOrACluster() throws IOException {
    var untagged = new ArrayList<Path>();
    for (var test : tests()) {
      var text = Files.readString(test);
      if (!test.endsWith("SuiteTablesTest.java")
          && SERVER.matcher(text).find()
          && !text.contains("\n@Tag(")) {
        untagged.add(test);
      }
    }
    assertThat(untagged).as("classes that need the tag of a suite").isEmpty();
  }

  @Test
  void everySourceDirectoryHasARow() throws IOException {
    var paths = rows("sources.txt").stream().map(it -> it.getFirst() + "/").toList();
    assertThat(sources())
        .isNotEmpty()
        .filteredOn(source -> paths.stream().noneMatch(source::startsWith))
        .as("files without a row in deploy/lib/verify/sources.txt")
        .isEmpty();
  }

  @Test
  void everyRowNamesAnExistingPathAndExistingSuites() throws IOException {
    var sources = sources();
    var names = suitesAnd("all", "-");
    rows("sources.txt").stream()
        .map(List::getFirst)
        .filter(it -> it.startsWith("@"))
        .forEach(names::add);
    for (var row : rows("sources.txt")) {
      var path = row.getFirst();
      assertThat(
              path.startsWith("@")
                  || Files.exists(ROOT.resolve(path))
                  || sources.stream().anyMatch(it -> it.startsWith((path + "/").replace("*/", ""))))
          .as("%s exists", path)
          .isTrue();
      assertThat(row.subList(1, row.size())).as(path).isNotEmpty().isSubsetOf(names);
    }
  }

  private static List<String> suitesAnd(String... more) throws IOException {
    var names = new ArrayList<>(List.of(more));
    rows("suites.txt").forEach(it -> names.add(it.getFirst()));
    return names;
  }

  private static List<List<String>> rows(String table) throws IOException {
    return Files.readAllLines(Path.of("lib/verify", table)).stream()
        .filter(it -> !it.isBlank() && !it.startsWith("#"))
        .map(it -> List.of(it.split(" +", -1)))
        .toList();
  }

  /** The source files, in the notation of the table. */
  private static List<String> sources() throws IOException {
    return files("src/main").stream()
        .map(it ->
            ROOT.relativize(it)
                .toString()
                .replaceFirst("src/main/java/dev/matriarch/[a-z]+", "..."))
        .toList();
  }

  private static List<Path> tests() throws IOException {
    return files("src/test/java").stream()
        .filter(it -> it.toString().endsWith("Test.java"))
        .toList();
  }

  /** The files below this directory in all modules. */
  private static List<Path> files(String directory) throws IOException {
    var found = new ArrayList<Path>();
    try (var modules =
        Files.newDirectoryStream(ROOT, it -> Files.isDirectory(it.resolve(directory)))) {
      for (var module : modules) {
        try (var files = Files.walk(module.resolve(directory))) {
          files.filter(Files::isRegularFile).forEach(found::add);
        }
      }
    }
    return found;
  }
}
