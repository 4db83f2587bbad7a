package dev.matriarch.config.yaml;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Collects the errors and warnings of a configuration, so that all are reported at once. */
public final class Findings {
  private final List<Problem> problems = new ArrayList<>();
  private final List<Problem> doubts = new ArrayList<>();
  private final List<String> urgent = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, String> unused = new LinkedHashMap<>();
  private final SortedMap<String, String> kinds = new TreeMap<>();
  private final Origins origins = new Origins();
  private final YamlBudget budget = new YamlBudget();
  private Optional<Origin> reading = Optional.empty();
  private boolean hasRunBefore;

  /** The origin of each value, recorded by the code that merges the sources. */
  public Origins origins() {
    return origins;
  }

  YamlBudget budget() {
    return budget;
  }

  /** Attributes subsequent findings to this source. */
  public void reading(Optional<Origin> text) {
    reading = text;
  }

  public void problem(String path, String value, String allowed, int line) {
    problems.add(problemOf(path, value, allowed, line));
  }

  /**
   * Reports a value that almost certainly does not mean what its author intended. It is an error
   * for a new member, but only a warning for an existing one, which must still start after an
   * upgrade.
   */
  public void suspicious(String path, String value, String allowed, int line) {
    doubts.add(problemOf(path, value, allowed, line));
  }

  private Problem problemOf(String path, String value, String allowed, int line) {
    var visible = value.equals(Problem.MISSING) || value.isEmpty() || !isSecret(path);
    var origin = reading.or(() -> origins.of(path));
    return new Problem(
        path,
        visible ? value : Problem.HIDDEN,
        allowed,
        origin.map(Origin::hasLines).orElse(true) ? line : 0,
        origin.map(Origin::name).orElse(""));
  }

  /** This member is part of a cluster already: see {@link #suspicious}. */
  public void hasRunBefore() {
    hasRunBefore = true;
  }

  public void warn(String sentence) {
    warnings.add(reading.map(it -> it.name() + ": ").orElse("") + sentence);
  }

  /** As {@link #warn}, for a serious warning that is listed first. */
  public void warnFirst(String sentence) {
    urgent.add(sentence);
  }

  /** Reports a known key that has no effect, with the reason. */
  public void unused(String path, String why) {
    unused.put(path, why);
  }

  /** A key whose value no message may show. */
  public static boolean isSecret(String path) {
    var lower = path.toLowerCase(Locale.ROOT).replace("pgpass", "");
    return lower.contains("pass")
        || lower.contains("authentication")
        || lower.contains("token")
        || lower.contains("secret")
        || lower.startsWith("pgbouncer.databases")
        || lower.contains("conninfo");
  }

  public boolean hasProblems() {
    return !problems.isEmpty() || (!hasRunBefore && !doubts.isEmpty());
  }

  /**
   * The errors in line order, with those that have no line last. If a value also has a {@link
   * #suspicious}, only that is reported, because it names the cause.
   */
  public List<Problem> problems() {
    var told = new HashSet<List<String>>();
    return Stream.concat(
            doubts.stream().filter(it -> !hasRunBefore || isProblem(it)), problems.stream())
        .filter(it -> it.path().isEmpty() || told.add(List.of(it.path(), it.value())))
        .sorted(
            Comparator.comparing((Problem it) -> it.line() == 0)
                .thenComparing(Problem::origin)
                .thenComparingInt(Problem::line))
        .toList();
  }

  private boolean isProblem(Problem doubt) {
    return problems.stream()
        .anyMatch(it -> it.path().equals(doubt.path()) && it.value().equals(doubt.value()));
  }

  /**
   * The warnings: serious ones first, and those that need no action on one line at the end. Ignored
   * keys are grouped by reason.
   */
  public List<String> warnings() {
    var keys = new LinkedHashMap<String, List<String>>();
    unused.forEach(
        (path, why) -> keys.computeIfAbsent(why, _ -> new ArrayList<>()).add(nameOf(path)));
    var needless = keys.remove(IgnoredKeys.NEEDLESS);
    var result = new ArrayList<String>();
    if (hasRunBefore) {
      doubts.forEach(doubt -> result.add(doubt.format()));
    }
    result.addAll(urgent);
    keys.forEach((why, paths) -> {
      if (IgnoredKeys.isUrgent(why)) {
        result.add(withoutEffect(paths, why));
      }
    });
    result.addAll(warnings);
    keys.forEach((why, paths) -> {
      if (!IgnoredKeys.isUrgent(why)) {
        result.add(withoutEffect(paths, why));
      }
    });
    if (needless != null) {
      result.add("these keys are not needed and have no effect: " + String.join(", ", needless));
    }
    return result.stream().distinct().toList();
  }

  /** The name of a key in messages: the environment variable that set it, or else its path. */
  public String nameOf(String path) {
    return origins.exactly(path).filter(it -> !it.hasLines()).map(Origin::name).orElse(path);
  }

  private static String withoutEffect(List<String> paths, String why) {
    var verb = paths.size() == 1 ? "has" : "have";
    return "%s %s no effect: %s".formatted(String.join(", ", paths), verb, why);
  }

  /**
   * Records that a key was read.
   *
   * @param kind the type of its value; empty if the caller does not specify one
   */
  void asked(String path, String kind) {
    kinds.merge(path, kind, (before, latest) -> latest.isEmpty() ? before : latest);
  }

  /** All keys that were read, with their types, for the manual's table of keys. */
  public SortedMap<String, String> kinds() {
    return Collections.unmodifiableSortedMap(kinds);
  }

  public Map<String, String> unused() {
    return Collections.unmodifiableMap(unused);
  }
}
