package dev.matriarch.routing.pgbouncer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.condition.ConditionCode;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Chooses the entries of the {@link DatabasesFile}: the configured ones, or the previous ones where
 * PgBouncer rejects those. With one invalid entry it would neither start nor follow a failover. All
 * processes of a host share the file, and so this list.
 */
final class DatabaseList {
  private static final String SUBJECT = "pgbouncer.databases";

  private final PostgresHost host;
  private final Problems problems;
  private final Supplier<SortedMap<String, String>> configured;

  @GuardedBy("this")
  private Optional<SortedMap<String, String>> tried = Optional.empty();

  @GuardedBy("this")
  private SortedMap<String, String> previous = new TreeMap<>();

  @GuardedBy("this")
  private SortedMap<String, String> chosen = new TreeMap<>();

  DatabaseList(
      PostgresHost host, Problems problems, Supplier<SortedMap<String, String>> configured) {
    this.host = host;
    this.problems = problems;
    this.configured = configured;
  }

  /** The options of the configured entries. */
  Collection<String> options() {
    return configured.get().values();
  }

  /** The entries that are to replace the file with this text. It blocks only after a change. */
  synchronized SortedMap<String, String> replacing(String text) throws IOException {
    var wanted = configured.get();
    if (!tried.equals(Optional.of(wanted))) {
      var trial = new DatabasesTrial(host);
      var rejected = trial.rejected(wanted);
      previous = DatabasesFile.entries(text);
      var kept = new TreeMap<>(previous);
      kept.keySet().retainAll(rejected.keySet());
      kept.keySet().removeAll(trial.rejected(kept).keySet());
      chosen = new TreeMap<>(wanted);
      chosen.keySet().removeAll(rejected.keySet());
      chosen.putAll(kept);
      // A running PgBouncer never forgets "*": without a new line it keeps the previous target.
      if (previous.containsKey("*")) {
        chosen.putIfAbsent("*", DatabasesFile.NOT_POOLED);
      }
      tried = Optional.of(wanted);
      report(rejected.values().stream().reduce((one, other) -> one + "; " + other));
    }
    return chosen;
  }

  /**
   * For entries that passed the trial, but not a reload. Returns whether there are others to load.
   */
  synchronized boolean fallBack() {
    if (previous.isEmpty() || chosen.equals(previous)) {
      return false;
    }
    chosen = previous;
    report(Optional.of("PgBouncer rejects pgbouncer.databases; its log has the reason"));
    return true;
  }

  /** A PgBouncer that has restarted may have another version. */
  synchronized void retryRejected() {
    tried = tried.filter(_ -> problems.about(SUBJECT).isEmpty());
  }

  /** For a PgBouncer that is no longer controlled. It does not block. */
  void withdraw() {
    report(Optional.empty());
  }

  private void report(Optional<String> problem) {
    problems.report(
        SUBJECT,
        problem.map(it ->
            ConditionCode.SETTING_REJECTED
                .of(it)
                .advise("Correct the entry. Until then its previous value applies.")));
  }
}
