package dev.matriarch.multijvm.report;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What came of a round.
 *
 * @param outage the longest time without an acknowledgement, from the first fault until all was
 *     whole
 * @param writable from healing to the next acknowledgement, or until it was waited for in vain
 * @param whole from healing until all was as before, or until that was waited for in vain
 * @param last what was still missing just before that; may be empty
 * @param movedAside how many data directories agents had moved aside, to copy them anew
 * @param problem what was not as it should be, and ended the round
 */
public record RoundReport(
    int number,
    List<FaultReport> strikes,
    Duration outage,
    Duration writable,
    Duration whole,
    String last,
    int movedAside,
    Optional<String> problem) {
  public RoundReport {
    strikes = List.copyOf(strikes);
  }

  public String text() {
    return "round %d%s: %s: no acknowledgement for %s s; after healing writable in %s s, whole in %s s%s%s"
        .formatted(
            number,
            problem.isPresent() ? ", NOT well" : "",
            strikes.stream().map(FaultReport::text).collect(Collectors.joining("; ")),
            seconds(outage),
            seconds(writable),
            seconds(whole),
            last.isEmpty() ? "" : " (last: %s)".formatted(last),
            movedAside == 0 ? "" : "; data directories moved aside: " + movedAside);
  }

  /** By which the recovery times are told apart; empty if nothing happened. */
  String kind() {
    var done = strikes.stream().filter(FaultReport::isDone).toList();
    return switch (done.size()) {
      case 0 -> "";
      case 1 -> {
        var strike = done.getFirst().strike();
        yield "%s of %s"
            .formatted(strike.kind().option(), strike.whom().name().toLowerCase(Locale.ROOT));
      }
      default -> done.size() + " at a time";
    };
  }

  public static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f", time.toNanos() / 1e9);
  }
}
