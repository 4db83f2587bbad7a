package dev.matriarch.postgres.process;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.process.ParameterTrial.Refusal;
import dev.matriarch.protocol.settings.SettingsRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the parameters that PostgreSQL rejects by their previous values, or omits them. The
 * result is cached, because clients may be waiting for a start. The check is repeated when the
 * parameters or the binary change.
 */
public final class AcceptedParameters {
  private static final Logger LOG = LoggerFactory.getLogger(AcceptedParameters.class);

  private record Question(
      PgBinaries binaries, Optional<FileTime> installed, SortedMap<String, String> parameters) {}

  private record Answer(Question question, List<Refusal> refused, Map<String, String> previous) {}

  private final ReentrantLock asking = new ReentrantLock();

  /** One for each role, so that a promotion need not ask. The newest comes last. */
  @GuardedBy("asking")
  private final Deque<Answer> answers = new ArrayDeque<>();

  /** {@code written} supplies the values that the server's configuration has now. */
  public SortedMap<String, String> of(
      PgBinaries binaries,
      SortedMap<String, String> parameters,
      Supplier<Map<String, String>> written) {
    var accepted = new TreeMap<>(parameters);
    answer(new Question(binaries, installed(binaries), parameters), written)
        .ifPresent(answer ->
            answer.refused().stream()
                .filter(it ->
                    answer.question().parameters().equals(parameters)
                        || it.value().equals(parameters.get(it.name())))
                .forEach(
                    it -> accepted.compute(it.name(), (name, _) -> answer.previous().get(name))));
    return accepted;
  }

  /** The last answer stands if the check fails to run. */
  private Optional<Answer> answer(Question question, Supplier<Map<String, String>> written) {
    asking.lock();
    try {
      var known = answers.stream().filter(it -> it.question().equals(question)).findAny();
      if (known.isPresent()) {
        answers.remove(known.get());
        answers.addLast(known.get());
        return known;
      }
      var before = answers.stream().flatMap(it -> it.refused().stream()).toList();
      var trial = new ParameterTrial(question.binaries());
      var refusals = trial.refused(question.parameters());
      if (refusals.isPresent()) {
        var refused = refusals.get();
        refused.stream()
            .filter(it -> !before.contains(it))
            .forEach(it -> LOG.warn(it.sentence(question.binaries().version())));
        // The values that a refusal falls back to depend on what was written before.
        answers.removeIf(it -> !it.refused().isEmpty());
        if (answers.size() == SettingsRole.values().length) {
          answers.removeFirst();
        }
        answers.addLast(
            new Answer(
                question,
                refused,
                refused.isEmpty() ? Map.of() : previous(trial, refused, written.get())));
      }
      return Optional.ofNullable(answers.peekLast());
    } finally {
      asking.unlock();
    }
  }

  /** They are tried too, because they may have been written for another version. */
  private static Map<String, String> previous(
      ParameterTrial trial, List<Refusal> refused, Map<String, String> written) {
    var values = new TreeMap<>(written);
    values.keySet().retainAll(refused.stream().map(Refusal::name).toList());
    if (!values.isEmpty()) {
      trial.refused(values).orElse(refused).forEach(it -> values.remove(it.name()));
    }
    return values;
  }

  private static Optional<FileTime> installed(PgBinaries binaries) {
    try {
      return Optional.of(Files.getLastModifiedTime(Path.of(binaries.program("postgres"))));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
