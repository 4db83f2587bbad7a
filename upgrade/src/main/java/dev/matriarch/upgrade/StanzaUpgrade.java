package dev.matriarch.upgrade;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** pgBackRest archives nothing until its stanza knows the version that the primary now runs. */
record StanzaUpgrade(PostgresHost host, OwnAgent cluster) {
  private static final Pattern STANZA =
      Pattern.compile("pgbackrest\\b.*?--stanza[= ]+['\"]?([\\w.-]+)");
  private static final Pattern CONFIG = Pattern.compile("(--config[a-z-]*)[= ]+['\"]?(/[\\w./-]+)");

  /** With {@code backup.stanza} it also starts a full backup. Returns what is left to do. */
  List<String> run() throws IOException, SQLException, InterruptedException {
    if (cluster.view().settings().backup().isPresent()) {
      try {
        cluster.require("start a backup", new BackupRequest(Optional.of("full"), true));
        return List.of();
      } catch (StepFailure e) {
        return List.of("Run `matriarch backup --stanza-upgrade` now: " + StepFailure.reason(e));
      }
    }
    var command = ServerFacts.query(host, "SHOW archive_command").getFirst();
    var stanza = STANZA.matcher(command);
    if (stanza.find()) {
      new PgBackRest(host, stanza.group(1))
          .upgradeStanza(
              CONFIG
                  .matcher(command)
                  .results()
                  .map(it -> it.group(1) + "=" + it.group(2))
                  .toList());
    }
    return List.of("Take a full backup now; earlier backups are of another version.");
  }
}
