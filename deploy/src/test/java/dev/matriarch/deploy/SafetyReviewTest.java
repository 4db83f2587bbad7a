package dev.matriarch.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Keeps the reading list of {@code docs/development/safety-review.md} complete. */
class SafetyReviewTest {
  private static final Path PAGE = Path.of("../docs/development/safety-review.md");

  /** The packages that exist for the guarantee. */
  private static final Pattern CORE =
      Pattern.compile(
          "(protocol\\.(election|etcd|gate|sync|lifecycle\\.sync)|persistence\\.file"
              + "|postgres\\.(fence|guardian|sync))\\..*");

  /** What begins a gated operation, tells the election of the data, or stores that. */
  private static final Pattern DANGEROUS =
      Pattern.compile(
          "GatedEffects\\..*|(LocalPostgres|Promote)\\.<init>|StateFile\\.save"
              + "|(IncarnationFile|GenerationFile|PromotionFile)\\.(write|restore|remove|markAsCopy)"
              + "|RebuildMark\\.(set.*|clear)|Guardian\\.(set|clear)Deadline");

  private static final String CALLS = "calls ";

  private static final Set<String> GENERATED =
      Set.of("equals", "hashCode", "toString", "values", "valueOf");

  /** Without the simulator, the test kit and the generated builders of records. */
  private final List<JavaClass> classes =
      ArchitectureTest.OURS.stream()
          .filter(it -> !file(it).matches("(simulator|testkit)\\..*|.*Builder"))
          .toList();

  private final Set<String> listed;
  private final Set<String> exclusions;

  SafetyReviewTest() throws IOException {
    listed =
        names("Reading list", "/src/main/java/dev/matriarch/([\\w/]+)\\.java").stream()
            .map(it -> it.replace('/', '.'))
            .collect(Collectors.toSet());
    exclusions = names("Exclusions", "(?:^\\| |(?<=`), )`([\\w.]+)`");
  }

  @Test
  void everyClassThatTheGuaranteeMayRestOnIsListedOrExcluded() {
    var missing = reasonsToReview();
    missing.entrySet().removeIf(it -> exclusions.stream().anyMatch(name -> covers(name, it)));

    assertThat(missing)
        .withFailMessage(
            "Link each class under \"Reading list\" in %s, or name it under \"Exclusions\":%n%s",
            PAGE,
            missing.entrySet().stream()
                .map(it -> "  %s %s".formatted(it.getKey(), it.getValue()))
                .collect(Collectors.joining("\n")))
        .isEmpty();
  }

  @Test
  void everyExclusionIsNeeded() {
    var unlisted = reasonsToReview().entrySet();

    assertThat(
            exclusions.stream().filter(name -> unlisted.stream().noneMatch(it -> covers(name, it))))
        .as("to be removed from \"Exclusions\" in %s", PAGE)
        .isEmpty();
  }

  /** The classes that are not listed, and why each may have to be. */
  private Map<String, String> reasonsToReview() {
    var reasons = new TreeMap<String, String>();
    for (var type : classes) {
      var file = file(type);
      if (CORE.matcher(file).matches()) {
        reasons.putIfAbsent(file, "is in a package of the guarantee");
      }
      for (var access : type.getAccessesFromSelf()) {
        var target = access.getTargetOwner();
        var call = target.getSimpleName() + "." + access.getName();
        if (DANGEROUS.matcher(call).matches()) {
          reasons.put(file, CALLS + call);
        }
        if (listed.contains(file)) {
          reasons.putIfAbsent(file(target), "is used by " + simple(file));
        }
      }
    }
    reasons
        .keySet()
        .retainAll(
            classes.stream()
                .filter(it -> it.getMethods().stream().anyMatch(SafetyReviewTest::hasLogic))
                .map(SafetyReviewTest::file)
                .collect(Collectors.toSet()));
    reasons.keySet().removeAll(listed);
    return reasons;
  }

  /** False for all methods of a record or enum that only carries values. */
  private static boolean hasLogic(JavaMethod method) {
    var owner = method.getOwner();
    return !method.getModifiers().contains(JavaModifier.ABSTRACT)
        && !method.getModifiers().contains(JavaModifier.SYNTHETIC)
        && !GENERATED.contains(method.getName())
        && !(owner.isRecord()
            && owner.tryGetField(method.getName()).isPresent()
            && method.getParameters().isEmpty());
  }

  /** An exclusion names a class or a package. A dangerous call is never excluded by its package. */
  private static boolean covers(String exclusion, Map.Entry<String, String> reason) {
    var file = reason.getKey();
    return simple(file).equals(exclusion)
        || (file.startsWith(exclusion + ".") && !reason.getValue().startsWith(CALLS));
  }

  /** The top-level class, such as {@code protocol.gate.SafetyGate}. */
  private static String file(JavaClass type) {
    return type.getName().replaceAll("^dev\\.matriarch\\.|\\$.*", "");
  }

  private static String simple(String file) {
    return file.substring(file.lastIndexOf('.') + 1);
  }

  private static Set<String> names(String heading, String pattern) throws IOException {
    var section = Files.readString(PAGE).split("\n## " + heading + "\n", 2)[1].split("\n## ", 2)[0];
    return Pattern.compile(pattern, Pattern.MULTILINE)
        .matcher(section)
        .results()
        .map(it -> it.group(1))
        .collect(Collectors.toSet());
  }
}
