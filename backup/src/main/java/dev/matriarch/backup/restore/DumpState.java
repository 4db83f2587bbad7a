package dev.matriarch.backup.restore;

import dev.matriarch.protocol.response.DumpReport;
import dev.matriarch.protocol.restore.RestorePlan;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/**
 * The stored part of a dump. It is not a {@code RestoreState}, so that no agent can take its copy
 * for data that may replace the cluster's.
 *
 * @param startedAt in epoch milliseconds
 */
@RecordBuilder
record DumpState(
    RestorePlan plan,
    long startedAt,
    Step step,
    String database,
    List<String> tables,
    Optional<String> lastCommit,
    Optional<String> error,
    Optional<DumpReport.Result> result)
    implements DumpStateBuilder.With {

  enum Step {
    RUNNING,
    /** The copy lacks what was named, and is kept for another request. */
    WAITING,
    DONE,
    FAILED
  }

  static DumpState begun(RestorePlan plan, long now, String database, List<String> tables) {
    return new DumpState(
        plan,
        now,
        Step.RUNNING,
        database,
        tables,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Of the files, and of the new schema or database, such as {@code restored_20270314_020000}. */
  String name() {
    return "restored_" + plan.suffix().split("\\.", -1)[1].replace('T', '_');
  }

  boolean hasEnded() {
    return step == Step.DONE || step == Step.FAILED;
  }

  DumpState restored(Optional<String> commit) {
    return withLastCommit(commit);
  }

  DumpState of(String otherDatabase, List<String> otherTables) {
    return begun(plan, startedAt, otherDatabase, otherTables).restored(lastCommit);
  }

  DumpState dumped(DumpReport.Result files) {
    return withResult(Optional.of(files));
  }

  DumpState at(Step next, Optional<String> reason) {
    return with().step(next).error(reason).build();
  }
}
