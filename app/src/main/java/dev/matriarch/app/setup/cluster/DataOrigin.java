package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.backup.recovery.EmptyClusterCheck;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Where the data of a new cluster comes from, and the configuration that comes with it. The maps
 * are merge patches, in which {@code null} removes a key.
 */
public interface DataOrigin {
  /**
   * The first leader runs initdb. Unlike adopted or recovered data, it has no settings, so it is
   * sized.
   */
  record Empty(int membersPerHost) implements DataOrigin {
    /** Applications without a pooler need more than 100. Unused ones cost little memory. */
    private static final int MAX_CONNECTIONS = 200;

    @Override
    public Map<String, ?> dynamic(List<String> hba) {
      // Red Hat's initdb turns the collector on, which then writes into the data directory.
      var parameters =
          new TreeMap<>(Map.of("logging_collector", "off", "max_connections", MAX_CONNECTIONS));
      return Map.of(
          "postgresql", new TreeMap<>(Map.of("host_percent", percent(), "parameters", parameters)));
    }

    @Override
    public String summary() {
      return """
      Each member sizes PostgreSQL's memory and WAL for %d%% of its host (postgresql.host_percent).
      "matriarch doctor --verbose" shows the values; parameters that you set override them.

      """
          .formatted(percent());
    }

    private int percent() {
      return Math.max(1, 100 / membersPerHost);
    }
  }

  /**
   * For {@code bootstrap.dcs}. It overrides the defaults, and yields to the options of {@code
   * init}.
   *
   * @param hba the lines of an empty cluster, which apply unless the result has others
   */
  default Map<String, ?> dynamic(List<String> hba) {
    return Map.of();
  }

  /** For the member's whole configuration file. */
  default Map<String, ?> local(Member member) {
    return Map.of();
  }

  /** The member whose server is running on this host. */
  default Optional<Member> adopted() {
    return Optional.empty();
  }

  default String superuser() {
    return "postgres";
  }

  /** Whether the generated password of the superuser is not used. */
  default boolean keepsSuperuserPassword() {
    return false;
  }

  /** Whether the clients' lines of {@code pg_hba} come with the data. */
  default boolean keepsClients() {
    return false;
  }

  default boolean acceptsWrites() {
    return true;
  }

  /** Refuses a backup repository that the new cluster must not write to. */
  default void checkRepository(DynamicSettings settings) {
    requireNoBackups(settings);
  }

  default int port() {
    return 5432;
  }

  /** The texts of further files in the member's folder, by name. */
  default Map<String, String> files(Member member) {
    return Map.of();
  }

  /** Whole lines, which are printed before the next steps. */
  default String summary() {
    return "";
  }

  /** For an empty cluster. Only the agents check a bucket, because this contacts no host. */
  private static void requireNoBackups(DynamicSettings settings) {
    settings
        .backup()
        .ifPresent(backup ->
            backup
                .repository()
                .filter(it -> it.bucket().isEmpty())
                .flatMap(it ->
                    EmptyClusterCheck.refusal(
                        backup.stanza(),
                        DirectoryEntries.names(Path.of(it.path(), "backup", backup.stanza()))))
                .ifPresent(it -> {
                  throw new CliFailure(it);
                }));
  }
}
