package dev.matriarch.postgres.process;

import dev.matriarch.postgres.process.ParameterTrial.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Filters out the parameters that PostgreSQL rejects. The result is cached, because clients may be
 * waiting for a start. The check is repeated when the parameters or the binary change.
 */
public final class AcceptedParameters {
  private static final Logger LOG = LoggerFactory.getLogger(AcceptedParameters.class);

  private record Question(
      PgBinaries binaries, Optional<FileTime> installed, SortedMap<String, String> parameters) {}

  private record Answer(Question question, List<Refusal> refused) {}

  private final ReentrantLock asking = new ReentrantLock();
  private Optional<Answer> last = Optional.empty();

  public SortedMap<String, String> of(PgBinaries binaries, SortedMap<String, String> parameters) {
    var accepted = new TreeMap<>(parameters);
    refused(new Question(binaries, installed(binaries), parameters))
        .forEach(it -> accepted.remove(it.name()));
    return accepted;
  }

  private List<Refusal> refused(Question question) {
    asking.lock();
    try {
      var known = last.filter(it -> it.question().equals(question));
      if (known.isPresent()) {
        return known.get().refused();
      }
      var before = last.map(Answer::refused).orElseGet(List::of);
      var refused = new ParameterTrial(question.binaries()).refused(question.parameters());
      if (refused.isEmpty()) {
        return before.stream()
            .filter(it -> it.value().equals(question.parameters().get(it.name())))
            .toList();
      }
      refused.get().stream()
          .filter(it -> !before.contains(it))
          .forEach(it -> LOG.warn(it.sentence(question.binaries().version())));
      last = Optional.of(new Answer(question, refused.get()));
      return refused.get();
    } finally {
      asking.unlock();
    }
  }

  private static Optional<FileTime> installed(PgBinaries binaries) {
    try {
      return Optional.of(Files.getLastModifiedTime(Path.of(binaries.program("postgres"))));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
