package dev.matriarch.multijvm.report;

import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Merges the logs of several programs and hosts by time. */
public final class MergedLog {
  private static final DateTimeFormatter FORM = DateTimeFormatter.ofPattern("HH:mm:ss.SSS");

  /** A log line with its corrected time. */
  public record Line(Instant at, String source, String text) {}

  private final ZoneId here;
  private final Instant from;
  private final List<Line> lines = new ArrayList<>();

  /**
   * Creates an empty log.
   *
   * @param here the zone of the output, and of timestamps without one
   * @param from earlier lines are omitted
   */
  public MergedLog(ZoneId here, Instant from) {
    this.here = here;
    this.from = from;
  }

  public void add(Line line) {
    lines.add(line);
  }

  /** Adds the log of a host whose clock is right. */
  public void add(String source, List<String> log) {
    add(source, log, JumpingClock.right());
  }

  /**
   * Adds a log. The order of its lines is kept: one with an earlier time than the line above it, or
   * with none, counts as written at the same moment.
   */
  void add(String source, List<String> log, JumpingClock clock) {
    var at = Instant.EPOCH;
    for (var text : log) {
      var stamp = LogTime.of(text, here);
      if (stamp.isPresent()) {
        at = clock.truth(stamp.get(), at);
      }
      lines.add(new Line(at, source, text.substring(LogTime.length(text)).stripLeading()));
    }
  }

  /** The merged lines. Those with equal times keep the order in which they were added. */
  public Stream<String> lines() {
    var width = lines.stream().mapToInt(it -> it.source().length()).max().orElse(0);
    return lines.stream()
        .filter(it -> !it.at().isBefore(from))
        .sorted(Comparator.comparing(Line::at))
        .map(it ->
            "%s %s| %s"
                .formatted(
                    LocalTime.ofInstant(it.at(), here).format(FORM),
                    it.source() + " ".repeat(width - it.source().length() + 1),
                    it.text()));
  }
}
