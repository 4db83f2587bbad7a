package dev.matriarch.app.demo;

import dev.matriarch.app.demo.FailoverRound.Phases;
import dev.matriarch.app.table.TextTable;
import dev.matriarch.app.table.TextTable.Align;
import dev.matriarch.app.table.TextTable.Column;
import dev.matriarch.testkit.LostRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * What the check found, for people, at most 80 columns wide.
 *
 * @param lostBytes the WAL of the largest loss in one round
 * @param refused how many writes failed
 */
record CheckReport(
    List<Phases> rounds,
    LostRows lost,
    long lostBytes,
    long refused,
    long lagMaxBytes,
    List<String> faults) {
  String render() {
    var lines = new ArrayList<String>();
    lines.add(table().render());
    lines.add("Milliseconds since the kill; last column: since the killed member was restarted.");
    lines.add(
        "rows acknowledged: %d, lost: %d (%d bytes of WAL at most, %d allowed), refused: %d"
            .formatted(lost.rows().size(), lost.keys().size(), lostBytes, lagMaxBytes, refused));
    faults.forEach(fault -> lines.add("FAILED: " + fault));
    lines.add(faults.isEmpty() ? "passed" : "not passed");
    return String.join("\n", lines);
  }

  private TextTable table() {
    var columns =
        List.of(
            new Column("Killed", Align.LEFT),
            new Column("Detected", Align.RIGHT),
            new Column("New leader", Align.LEFT),
            new Column("Promoted", Align.RIGHT),
            new Column("First write", Align.RIGHT),
            new Column("Streaming", Align.RIGHT));
    return new TextTable(" Failovers ", columns, rounds.stream().map(CheckReport::row).toList());
  }

  private static List<String> row(Phases phases) {
    return List.of(
        phases.kill().node(),
        ms(phases.seenDownMs()),
        phases.successor(),
        ms(phases.newLeaderMs()),
        ms(phases.firstWriteMs()),
        ms(phases.streamsAgainMs()));
  }

  private static String ms(double value) {
    return String.format(Locale.ROOT, "%.0f", value);
  }
}
