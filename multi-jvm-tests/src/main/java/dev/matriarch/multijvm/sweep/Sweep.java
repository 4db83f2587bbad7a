package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.report.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs a selection of the cases of one seed, and records their results. */
public final class Sweep {
  public static final int PARTS = Plan.PARTS;

  /** The versions that {@code deploy/lib/pgbackrest.sh} unpacks, the default first. */
  public static final List<String> PGBACKREST_VERSIONS = List.of("newest", "2.45");

  private static final DateTimeFormatter STAMP = DateTimeFormatter.ofPattern("MMdd-HHmmss");

  private final Plan plan;
  private final String pgBackRest;
  private final List<Case> selected;
  private final Path folder;
  private final Results results;

  /**
   * Selects the cases that are in one of the parts and match one of the names.
   *
   * @param pgBackRest one of {@link #PGBACKREST_VERSIONS}
   * @param parts empty for all
   * @param names of cases, or their beginnings before a slash; empty for all
   * @param parent holds a directory for each seed
   * @throws IllegalArgumentException if a name does not exist, or nothing is selected
   */
  public Sweep(
      long seed,
      RepositoryState repository,
      String pgBackRest,
      List<Integer> parts,
      List<String> names,
      Path parent) {
    plan = new Plan(seed, repository);
    this.pgBackRest = pgBackRest;
    var inParts =
        parts.isEmpty()
            ? plan.all()
            : parts.stream().flatMap(it -> plan.part(it).stream()).toList();
    var named = names.isEmpty() ? inParts.stream() : names.stream().flatMap(this::named);
    selected =
        named
            .filter(inParts::contains)
            .distinct()
            .sorted(Comparator.comparing(Case::clusterKind))
            .toList();
    if (selected.isEmpty()) {
      throw new IllegalArgumentException("none of these cases is in the selected parts");
    }
    folder = parent.resolve("seed-" + seed + repository("-") + version("-pgbackrest-"));
    results = new Results(folder.resolve("results.tsv"));
  }

  private String repository(String prefix) {
    return plan.repository() == RepositoryState.NONE ? "" : prefix + plan.repository().option();
  }

  private String version(String prefix) {
    return pgBackRest.equals(PGBACKREST_VERSIONS.getFirst()) ? "" : prefix + pgBackRest;
  }

  private Stream<Case> named(String name) {
    var named = plan.named(name);
    if (named.isEmpty()) {
      throw new IllegalArgumentException("'%s' does not exist".formatted(name));
    }
    return named.stream();
  }

  /** A table of the cases with their latest results. */
  public List<String> list() {
    var lines = new ArrayList<>(List.of(row("part", "case", "result", "circumstances")));
    for (var part = 1; part <= PARTS; part++) {
      for (var each : plan.part(part)) {
        if (selected.contains(each)) {
          var status = results.of(each).map(it -> it.status().option()).orElse("-");
          lines.add(row(Integer.toString(part), each.name(), status, each.circumstances()));
        }
      }
    }
    return lines;
  }

  private static String row(String part, String name, String result, String circumstances) {
    return "%-4s  %-42s  %-6s  %s".formatted(part, name, result, circumstances);
  }

  /**
   * Runs the cases. After a failure it continues on a new cluster.
   *
   * @param again whether to include the cases that have passed before
   * @param time no case begins after this time
   */
  public void run(boolean again, Duration time, Consumer<String> say) throws IOException {
    var cases = again ? selected : results.remaining(selected);
    say.accept(
        "seed %d: %d of %d cases to run; results are in %s"
            .formatted(plan.seed(), cases.size(), selected.size(), folder));
    var begun = System.nanoTime();
    var done = 0;
    var cluster = Optional.<SweptCluster>empty();
    var usual = PostgresPrograms.usual();
    try {
      if (pgBackRest.equals("2.45")) {
        // The newest version that it supports.
        PostgresPrograms.of(15).makeUsual();
      }
      for (var next : cases) {
        var elapsed = Duration.ofNanos(System.nanoTime() - begun);
        if (elapsed.compareTo(time) > 0) {
          break;
        }
        var left =
            done == 0
                ? ""
                : ", about %d min left"
                    .formatted(
                        elapsed.dividedBy(done).multipliedBy(cases.size() - done).toMinutes() + 1);
        say.accept(
            "[%d/%d%s] %s (%s)"
                .formatted(++done, cases.size(), left, next.name(), next.circumstances()));
        var current =
            cluster.orElseGet(() -> new SweptCluster(next, plan.repository(), pgBackRest));
        cluster = Optional.of(current);
        if (!passes(next, current, say)
            || done == cases.size()
            || !current.suits(cases.get(done))) {
          cluster = Optional.empty();
          current.close();
        }
      }
    } finally {
      usual.makeUsual();
      cluster.ifPresent(SweptCluster::close);
    }
  }

  private boolean passes(Case next, SweptCluster cluster, Consumer<String> say) throws IOException {
    var stamp = LocalDateTime.now(ZoneId.systemDefault()).format(STAMP);
    var report = new Report(folder.resolve(next.name().replace('/', '.') + "-" + stamp));
    var result = new CaseRun(cluster, next).run(report);
    results.add(result);
    say.accept(
        "  %s in %d s: %s".formatted(result.status().option(), result.seconds(), result.detail()));
    if (!result.isDone()) {
      say.accept("  see " + report.folder());
    }
    return result.status() != Result.Status.FAILED;
  }

  /** The cases that did not simply pass, the missed steps, and the totals. */
  public List<String> report() {
    var lines = new ArrayList<String>();
    for (var status : EnumSet.complementOf(EnumSet.of(Result.Status.PASSED))) {
      for (var result : results.with(status, selected)) {
        lines.add("%s %s: %s".formatted(status, result.name(), result.detail()));
        if (!result.isDone()) {
          lines.add(
              "  multi-jvm-tests/chaos --sweep --seed %d%s --case %s"
                  .formatted(
                      plan.seed(),
                      repository(" --repository ") + version(" --pgbackrest "),
                      result.name()));
        }
      }
    }
    if (!missedSteps().isEmpty()) {
      lines.add("steps that no case has hit: " + String.join(", ", missedSteps()));
    }
    lines.add(results.summary(selected));
    return lines;
  }

  List<String> missedSteps() {
    return results.missedSteps(selected);
  }

  public boolean hasFailures() {
    return !results.with(Result.Status.FAILED, selected).isEmpty();
  }
}
