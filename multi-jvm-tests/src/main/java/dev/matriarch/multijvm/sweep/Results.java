package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The latest result of each case of one seed, kept in a file so that a sweep can be resumed. */
final class Results {
  private final Path file;
  private final Map<String, Result> latest = new HashMap<>();

  Results(Path file) {
    this.file = file;
    new LogFile(file)
        .lines().stream()
            .flatMap(it -> Result.parse(it).stream())
            .forEach(it -> latest.put(it.name(), it));
  }

  void add(Result result) throws IOException {
    Files.writeString(
        file, result.line() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    latest.put(result.name(), result);
  }

  Optional<Result> of(Case plan) {
    return Optional.ofNullable(latest.get(plan.name()));
  }

  /** The cases that have not passed. New ones come first, so that short runs make progress. */
  List<Case> remaining(List<Case> cases) {
    return cases.stream()
        .filter(it -> of(it).filter(Result::isDone).isEmpty())
        .sorted(
            Comparator.comparing((Case it) -> of(it).isPresent()).thenComparing(Case::clusterKind))
        .toList();
  }

  List<Result> with(Result.Status status, List<Case> cases) {
    return cases.stream()
        .flatMap(it -> of(it).stream())
        .filter(it -> it.status() == status)
        .toList();
  }

  /** The steps that were tried and never hit. */
  List<String> missedSteps(List<Case> cases) {
    var tried =
        cases.stream()
            .filter(it -> of(it).isPresent())
            .collect(Collectors.groupingBy(Case::stepName));
    return tried.entrySet().stream()
        .filter(it -> with(Result.Status.MISSED, it.getValue()).size() == it.getValue().size())
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  String summary(List<Case> cases) {
    var counts =
        Stream.of(Result.Status.values())
            .map(it -> with(it, cases).size() + " " + it.option())
            .collect(Collectors.joining(", "));
    return "%s, %d not run"
        .formatted(counts, cases.stream().filter(it -> of(it).isEmpty()).count());
  }
}
