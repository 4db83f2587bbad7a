package dev.matriarch.actors.recovery;

import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.backup.Stanza;
import java.time.Instant;
import java.util.HashMap;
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
   * @throws RepositoryReader.Failure also if the request cannot be fulfilled
   */
  public static RecoveryPlan read(RepositoryReader reader, RecoveryRequest request) {
    var stanza = reader.info();
    var listed = new HashMap<Stanza.Database, ListedArchive>();
    Function<Stanza.Database, ListedArchive> archives =
        it -> listed.computeIfAbsent(it, _ -> new ListedArchive(reader, stanza, it));

    return switch (RecoveryRules.choose(stanza, archives::apply, request)) {
      case RecoveryRules.Refused(var reason) -> throw new RepositoryReader.Failure(reason, "");
      case RecoveryRules.Route route -> {
        var database = route.backup().database();
        var current = stanza.databases().getLast();
        yield new RecoveryPlan(
            route,
            new BackupManifest(reader, route.backup()),
            archives.apply(database).configuration(),
            archives.apply(current).lastWrite(),
            !database.equals(current));
      }
    };
  }

  public int major() {
    return Integer.parseInt(route.backup().database().major());
  }

  public String label() {
    return route.backup().summary().label();
  }
}
