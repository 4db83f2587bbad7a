package dev.matriarch.multijvm.report;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** How long it took to recover, by kind of fault: as a table in Markdown and as a picture. */
public final class Recoveries {

  private final SortedMap<String, List<RoundReport>> kinds = new TreeMap<>();

  public static Recoveries of(List<RoundReport> rounds) {
    var recoveries = new Recoveries();
    for (var round : rounds) {
      if (!round.kind().isEmpty()) {
        recoveries.kinds.computeIfAbsent(round.kind(), _ -> new ArrayList<>()).add(round);
      }
    }
    return recoveries;
  }

  SortedMap<String, List<RoundReport>> kinds() {
    return kinds;
  }

  /** Seconds, median and worst. */
  public String table() {
    var lines = new ArrayList<String>();
    lines.add(
        "| fault | n | no acknowledgement, median | worst | healed to writable, median | worst |"
            + " healed to whole, median | worst |");
    lines.add("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
    kinds.forEach((kind, rounds) ->
        lines.add(
            "| %s | %d | %s | %s | %s |"
                .formatted(
                    kind,
                    rounds.size(),
                    cells(rounds, RoundReport::outage),
                    cells(rounds, RoundReport::writable),
                    cells(rounds, RoundReport::whole))));
    return String.join(System.lineSeparator(), lines);
  }

  private static String cells(List<RoundReport> rounds, Function<RoundReport, Duration> figure) {
    var seconds = rounds.stream().map(figure).map(it -> it.toNanos() / 1e9).toList();
    var times = Summary.of(seconds, Comparator.naturalOrder()).orElseThrow();
    return String.format(Locale.ROOT, "%.1f | %.1f", times.median(), times.worst());
  }
}
