package dev.matriarch.backup.recovery;

import dev.matriarch.backup.repository.BackupManifest;
import dev.matriarch.backup.repository.ListedArchive;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * What a repository offers for a request. {@code init} shows it, and the agent reads it again.
 *
 * @param configuration empty if no agent has stored one
 * @param lastWrite when any server last wrote to the stanza's archive, by the repository's clock
 * @param isOfFormerData the stanza was upgraded after the backup
 */
public record RecoveryPlan(
    RecoveryRules.Route route,
    BackupManifest manifest,
    Optional<StoredConfiguration> configuration,
    Instant lastWrite,
    boolean isOfFormerData) {
  /**
   * Blocks while it reads the repository.
   *
   * @param remedy what the operator does about a hole
   * @throws PgBackRest.Failure also if the request cannot be fulfilled
   */
  public static RecoveryPlan read(PgBackRest pgBackRest, RecoveryRequest request, String remedy) {
    var stanza = new SelectedRepository(pgBackRest).info();
    var listed = new HashMap<Stanza.Database, ListedArchive>();
    Function<Stanza.Database, ListedArchive> archives =
        it ->
            listed.computeIfAbsent(
                it, _ -> ListedArchive.ofBackups(pgBackRest, stanza, List.of(it)));

    return switch (RecoveryRules.choose(stanza, archives::apply, request)) {
      case RecoveryRules.Refused it ->
          throw new PgBackRest.Failure(BackupManifest.explain(pgBackRest, it, remedy));
      case RecoveryRules.Route route -> {
        var database = route.backup().database();
        var current = stanza.databases().getLast();
        yield new RecoveryPlan(
            route,
            BackupManifest.read(pgBackRest, route.backup()),
            StoredConfiguration.last(archives.apply(database)),
            archives.apply(current).lastWrite(),
            !database.equals(current));
      }
    };
  }

  /** Present if the operator has accepted a damaged backup. */
  public Optional<String> damage() {
    return manifest.damage().map(BackupReport.Damage::text);
  }

  public int major() {
    return Integer.parseInt(route.backup().database().major());
  }

  public String label() {
    return route.backup().summary().label();
  }
}
