package dev.matriarch.config.settings;

import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** How the data directory of a new cluster is created. */
public sealed interface BootstrapMethod {

  record InitDb() implements BootstrapMethod {}

  /**
   * The agent restores a pgBackRest backup, and replays the archive.
   *
   * @param lastWrite when the cluster that this one replaces last wrote to the stanza
   */
  record FromBackup(
      String stanza,
      BackupSettings.Repository repository,
      RecoveryRequest request,
      Optional<Instant> lastWrite)
      implements BootstrapMethod {

    /** Whether the original may keep running. */
    public boolean isCopy() {
      return lastWrite.isEmpty();
    }
  }

  /**
   * A user script fills the data directory, for example from a backup. PostgreSQL then recovers it
   * and starts a new timeline.
   *
   * @param name the method's name in the configuration
   * @param words the program and its arguments; empty if no command is configured
   * @param takesParameters whether the cluster name and the data directory are passed to it
   * @param parameters additional arguments, such as {@code --stanza=main}
   */
  record Command(
      String name,
      List<String> words,
      boolean takesParameters,
      List<String> parameters,
      Recovery recovery)
      implements BootstrapMethod {
    public Command {
      words = List.copyOf(words);
      parameters = List.copyOf(parameters);
    }
  }

  /** How PostgreSQL recovers the data that the script has restored. */
  sealed interface Recovery {

    /** Uses these recovery parameters, which include at most one target. */
    record Configured(Map<String, String> parameters) implements Recovery {
      public Configured {
        parameters = OrderedCopy.map(parameters);
      }
    }

    /** Uses the recovery settings that the script wrote into the data directory. */
    record LeftByCommand() implements Recovery {}

    /** Replays only the WAL that is in the data directory. */
    record WithoutArchive() implements Recovery {}
  }
}
