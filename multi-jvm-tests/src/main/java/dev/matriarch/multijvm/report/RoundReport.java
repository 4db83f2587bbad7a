package dev.matriarch.multijvm.report;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The result of a round.
 *
 * @param outage the longest time without an acknowledged write, from the first fault to full
 *     recovery
 * @param writable the time from healing to the next acknowledged write, or to the timeout
 * @param whole the time from healing to full recovery, or to the timeout
 * @param last the last condition that recovery waited for; may be empty
 * @param movedAside the number of data directories that agents moved aside to clone again
 * @param problem the failure that ended the round, if any
 */
public record RoundReport(
    int number,
    List<FaultReport> faults,
    Duration outage,
    Duration writable,
    Duration whole,
    String last,
    int movedAside,
    Optional<String> problem) {
  public RoundReport {
    faults = List.copyOf(faults);
  }

  public String text() {
    return "round %d%s: %s: no acknowledgement for %s s; after healing writable in %s s, whole in %s s%s%s"
        .formatted(
            number,
            problem.isPresent() ? ", NOT well" : "",
            faults.stream().map(FaultReport::text).collect(Collectors.joining("; ")),
            seconds(outage),
            seconds(writable),
            seconds(whole),
            last.isEmpty() ? "" : " (last: %s)".formatted(last),
            movedAside == 0 ? "" : "; data directories moved aside: " + movedAside);
  }

  /** The label by which recovery times are grouped; empty if no fault was injected. */
  String kind() {
    var done = faults.stream().filter(FaultReport::isDone).toList();
    return switch (done.size()) {
      case 0 -> "";
      case 1 -> {
        var scheduled = done.getFirst().scheduled();
        yield "%s of %s"
            .formatted(
                scheduled.kind().option(), scheduled.target().name().toLowerCase(Locale.ROOT));
      }
      default -> done.size() + " at a time";
    };
  }

  public static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f", time.toNanos() / 1e9);
  }
}
