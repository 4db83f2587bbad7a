package dev.matriarch.multijvm.drivers;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The statements of one application, from the lines that {@code drivers.sh} describes. */
final class Attempts {
  private static final int SESSIONS = 4;

  /** The longest time that a session waits between two statements. */
  private static final long PACE_MS = 200;

  private static final Pattern LINE =
      Pattern.compile("(ok|error) ([0-3]) ([0-9]+) ([0-9]+) ([0-9]+) ?(.*)");

  /** The times are milliseconds since 1970; the text is an error or a server's address. */
  record Attempt(boolean ok, int session, int number, long began, long ended, String text) {}

  private final Application application;
  private final List<List<Attempt>> sessions =
      Stream.<List<Attempt>>generate(ArrayList::new).limit(SESSIONS).toList();

  Attempts(Application application) {
    this.application = application;
  }

  /** Ignores what the driver itself logs. */
  void add(String line) {
    var fields = LINE.matcher(line);
    if (fields.matches()) {
      var attempt =
          new Attempt(
              fields.group(1).equals("ok"),
              Integer.parseInt(fields.group(2)),
              Integer.parseInt(fields.group(3)),
              Long.parseLong(fields.group(4)),
              Long.parseLong(fields.group(5)),
              Objects.requireNonNull(fields.group(6)));
      sessions.get(attempt.session()).add(attempt);
    }
  }

  Stream<Attempt> acknowledged() {
    return sessions.stream().flatMap(List::stream).filter(Attempt::ok);
  }

  /** The sessions in which no statement that began after this moment has succeeded. */
  List<Integer> stalledSince(Instant moment) {
    return IntStream.range(0, SESSIONS)
        .filter(session ->
            sessions.get(session).reversed().stream()
                .takeWhile(it -> it.began() > moment.toEpochMilli())
                .noneMatch(Attempt::ok))
        .boxed()
        .toList();
  }

  Experience between(Instant from, Instant now) {
    var start = from.toEpochMilli();
    var ended = sessions.stream().flatMap(List::stream).filter(it -> it.ended() >= start).toList();
    var answered = ended.stream().filter(Attempt::ok).map(Attempt::text).toList();
    var pause = sessions.stream().mapToLong(it -> pause(it, start, now.toEpochMilli())).max();
    return new Experience(
        application,
        Duration.ofMillis(pause.orElseThrow()),
        ended.stream().filter(it -> !it.ok()).map(Attempt::text).toList(),
        answered.size(),
        answered.stream().filter(it -> !it.isEmpty()).collect(Collectors.toSet()));
  }

  private static long pause(List<Attempt> session, long from, long now) {
    var longest = 0L;
    var waitingSince = from;
    for (var attempt : session) {
      waitingSince = Math.max(from, Math.min(waitingSince, attempt.began()));
      if (attempt.ok()) {
        longest = Math.max(longest, attempt.ended() - waitingSince);
        waitingSince = Math.max(from, attempt.ended() + PACE_MS);
      }
    }
    return Math.max(longest, now - waitingSince);
  }
}
