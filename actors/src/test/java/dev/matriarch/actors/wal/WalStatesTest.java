package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * However a member's WAL ends, it votes with the position that a restart and a promotion reach,
 * keeps every complete commit, and can lead or follow without confirming WAL that it does not have.
 *
 * <p>{@code -Dwal.seed} chooses another sample and other bytes. {@code -Dwal.cases} runs all cases
 * whose name matches a regular expression instead.
 */
@Tag("wal")
class WalStatesTest {
  private static final long SEED = Long.parseLong(System.getProperty("wal.seed", "1"));

  /** These run with every seed, because each stands for a fault of version 0.4.0. */
  private static final List<String> REGRESSIONS =
      List.of(
          "first_segment_unfinished/standby/voted/self",
          "in_record_at_page_end/lagging_standby/voted/self",
          "in_record_at_segment_end/standby/voted/equal",
          "in_record_at_segment_end/crashed_primary/voted/equal",
          "overflowed_transaction/crashed_standby/voted/self",
          "after_commit/crashed_primary/missed/ahead",
          "after_commit/base_backup/missed/ahead",
          "overflowed_transaction/crashed_standby/voted/self_after_copy",
          "first_segment_unfinished/standby/voted/self_after_copy",
          "after_fork/crashed_standby/voted/behind",
          "in_record_at_segment_end/base_backup/asynchronous/equal",
          "history_file_before_fork/standby/asynchronous/self",
          "overflowed_transaction/crashed_standby/asynchronous/behind");

  private final List<PlainServer> templates = new ArrayList<>();

  @TestFactory
  Stream<DynamicTest> onTheOldestVersion() throws Exception {
    return on(TestPrograms.unpacked("postgresql", Integer.toString(ServerTraits.OLDEST)));
  }

  @TestFactory
  Stream<DynamicTest> onTheDefaultVersion() throws Exception {
    return on(TestPrograms.BINARIES.directory());
  }

  @TestFactory
  Stream<DynamicTest> onTheNewestVersion() throws Exception {
    return on(TestPrograms.unpacked("postgresql", Integer.toString(ServerTraits.NEWEST)));
  }

  @AfterEach
  void deleteTemplates() throws IOException {
    for (var template : templates) {
      template.host().close();
    }
  }

  private Stream<DynamicTest> on(Path programs) throws Exception {
    var template = WalScene.server("a", programs);
    templates.add(template);
    initialize(template);
    int version = PgVersion.majorOf(template.host().dataDir()).orElseThrow();
    return cases(random(version)).stream()
        .map(it -> DynamicTest.dynamicTest(it.toString(), () -> run(template, version, it)));
  }

  static void initialize(PlainServer template) throws Exception {
    var host = template.host();
    PgFixture.assertDone(
        host.postgres.initialise(
            host.dynamic(), () -> TestInstance.in(Duration.ofHours(1)), _ -> {}));
    template.stop(PgStop.Mode.FAST);
    template.start("wal_keep_size=1MB", "min_wal_size=2MB", "wal_recycle=off");
    host.execute("CREATE TABLE t (n int)");
    host.execute("SELECT pg_switch_wal()");
    template.stop(PgStop.Mode.FAST);
  }

  private static List<WalCase> cases(Random random) {
    var wanted = System.getProperty("wal.cases", "");
    return wanted.isEmpty()
        ? Stream.concat(
                REGRESSIONS.stream().flatMap(it -> matching(it).stream()),
                WalCase.sample(random).stream())
            .distinct()
            .toList()
        : matching(wanted);
  }

  private static List<WalCase> matching(String expression) {
    var matches = Pattern.compile(expression).asMatchPredicate();
    var cases = WalCase.all().stream().filter(it -> matches.test(it.toString())).toList();
    assertThat(cases)
        .as("cases whose state/server/election/leader matches %s", expression)
        .isNotEmpty();
    return cases;
  }

  private static void run(PlainServer template, int version, WalCase walCase) throws Exception {
    try (var scene = new WalScene(template, walCase, random(version + "/" + walCase))) {
      var kit = TestSystem.create();
      try {
        new WalCheck(kit, walCase, scene).run();
      } catch (Exception | AssertionError e) {
        var name =
            "PostgreSQL %d with -Dwal.seed=%d -Dwal.cases=%s".formatted(version, SEED, walCase);
        System.out.printf("==== %s%n%s", name, scene.logs());
        throw new AssertionError(name + ": " + e.getMessage(), e);
      } finally {
        kit.shutdownTestKit();
      }
    }
  }

  /** Independent of the other cases, so that one can be repeated alone. */
  private static Random random(Object purpose) {
    return new Random(new SplittableRandom((SEED << Integer.SIZE) + purpose.hashCode()).nextLong());
  }
}
