package dev.matriarch.protocol.status.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The new leader stores a summary of its failover in the cluster record, where it survives agent
 * restarts.
 */
class FailoverLogTest {
  private static final NodeId A = new NodeId("a");

  @Test
  void theSummaryIsRecordedOnceTheFailoverIsComplete() {
    var record = record(3);
    assertThat(log(failover(3, Failover.State.ATTACHING)).unrecorded(record)).isEmpty();
    var complete = log(failover(3, Failover.State.COMPLETE));
    var change = complete.unrecorded(record).orElseThrow();
    var after = change.apply(record);
    assertThat(after.history().getLast().course())
        .contains(
            new FailoverSummary(false, 2, "complete", Map.of("fenced", 18L, "promoted", 85L)));
    assertThat(complete.unrecorded(after)).isEmpty();
    assertThat(after.history().subList(0, 2)).isEqualTo(record.history().subList(0, 2));
  }

  @Test
  void aFailoverToATimelineThatTheRecordLacksIsNotRecorded() {
    assertThat(log(failover(4, Failover.State.COMPLETE)).unrecorded(record(3))).isEmpty();
  }

  @Test
  void aFailoverWhoseEndWasNotObservedIsRecordedAsSuch() {
    var told = log(failover(2, Failover.State.LOST)).unrecorded(record(3)).orElseThrow();
    assertThat(told.summary().state()).isEqualTo("not followed to its end");
  }

  @Test
  void onlyTheNewestEntriesKeepTheirs() {
    var record = record(0);
    var all = RecordChange.Measured.SUMMARIES_MAX + 10;
    for (var term = 1; term <= all; term++) {
      record = withTerms(record, term);
      record =
          log(failover(term, Failover.State.COMPLETE))
              .unrecorded(record)
              .orElseThrow()
              .apply(record);
    }
    assertThat(record.history()).hasSize(all);
    assertThat(record.history().stream().filter(it -> it.course().isPresent()))
        .hasSize(RecordChange.Measured.SUMMARIES_MAX);
    assertThat(record.history().get(9).course()).isEmpty();
    assertThat(record.history().get(10).course()).isPresent();
    assertThat(log(failover(5, Failover.State.COMPLETE)).unrecorded(record))
        .as("it would be dropped at once")
        .isEmpty();
  }

  private static FailoverLog log(Failover... failovers) {
    return new FailoverLog(failovers.length, List.of(failovers));
  }

  private static Failover failover(long term, Failover.State state) {
    return new Failover(
        term,
        (int) term,
        Optional.empty(),
        A,
        false,
        "the leader is lost",
        2,
        new TreeMap<>(
            Map.of(
                FailoverPhase.FENCED,
                Duration.ofMillis(18),
                FailoverPhase.PROMOTED,
                Duration.ofMillis(85))),
        Duration.ofHours(1),
        state);
  }

  private static ClusterRecord record(int terms) {
    return withTerms(
        new ClusterRecord(
            terms,
            Optional.of(A),
            Optional.of(A),
            terms,
            VoterSet.withUnknownStores(List.of(A)),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            5_000,
            Optional.of("7"),
            Map.of()),
        terms);
  }

  /** Extends the history up to this term, and keeps the existing entries. */
  private static ClusterRecord withTerms(ClusterRecord record, int terms) {
    return record.withHistory(
        IntStream.rangeClosed(1, terms)
            .mapToObj(term ->
                term <= record.history().size()
                    ? record.history().get(term - 1)
                    : new HistoryEntry(
                        term, term, new Lsn(term), A, Optional.empty(), "the leader is lost"))
            .toList());
  }
}
