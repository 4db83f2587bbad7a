package dev.matriarch.backup.job;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.Optional;

/**
 * The stanza that every member must see.
 *
 * @param last the last good backup, as the leader reports it
 */
public record SharedRepository(
    String stanza, String systemIdentifier, Optional<BackupReport.Backup> last) {

  /** Reads the stanza on this host, and blocks meanwhile. An interrupt ends that. */
  public Optional<String> problemOn(PostgresHost host) {
    try {
      return BackupRules.notShared(new PgBackRest(host, stanza).info(), systemIdentifier, last);
    } catch (RuntimeException e) {
      return Optional.of(RepositoryWatch.reason(e));
    }
  }
}
