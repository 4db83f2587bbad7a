package dev.matriarch.actors.restore;

import dev.matriarch.actors.replacement.StepFile;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.restore.RestorePlan;
import java.io.IOException;
import java.util.Optional;

/**
 * How far a restore to {@code latest} must get. It is stored apart from the plan, whose format is
 * released.
 *
 * @param suffix that of the plan
 * @param end the first segment that was not archived when the plan was made
 */
record RequiredWal(String suffix, String end) {
  static StepFile<RequiredWal> file(PostgresHost host) {
    return StepFile.of(host, "restore-wal", RequiredWal.class);
  }

  /** Empty if the restore has a target time, or may stop at a hole. */
  static Optional<String> endOf(PostgresHost host, RestorePlan plan) throws IOException {
    return file(host).read().filter(it -> it.suffix.equals(plan.suffix())).map(RequiredWal::end);
  }
}
