package dev.matriarch.multijvm.archive;

import java.nio.file.Path;

/** A base backup, and the WAL archive that continues it. */
public sealed interface Backup permits PgBackRestRepository.Set, WalDirectory.BaseBackup {
  /** The archived WAL files are below this directory, and their names begin with PostgreSQL's. */
  Path archive();

  /** Creates a data directory with {@code recovery.signal} and a {@code restore_command}. */
  void restore(Path dataDir);
}
