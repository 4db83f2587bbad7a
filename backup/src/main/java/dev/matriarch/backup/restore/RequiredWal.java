package dev.matriarch.backup.restore;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.util.Optional;

/**
 * The WAL that the replay of a restore must read. It is stored apart from the plan, whose format is
 * released.
 *
 * @param suffix that of the plan
 */
record RequiredWal(String suffix, ExpectedWal wal) {
  static StepFile<RequiredWal> file(PostgresHost host) {
    return StepFile.of(host, "restore-wal", RequiredWal.class);
  }

  /** Empty if an agent of 0.5.0 or earlier has begun the restore. */
  static Optional<ExpectedWal> of(PostgresHost host, RestorePlan plan) throws IOException {
    return file(host).read().filter(it -> it.suffix.equals(plan.suffix())).map(RequiredWal::wal);
  }
}
