package dev.matriarch.postgres.process;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.os.OsUser;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Finds the binaries and the OS user for the data directory. The result is cached for each major
 * version, because the search runs programs and would delay the restart of a crashed primary.
 */
public final class PostgresInstallation {
  /** The binaries, the OS user and the parameter check for one data directory. */
  public record Tools(PgBinaries binaries, OsUser user, AcceptedParameters accepted) {}

  /** The result of a search. */
  public sealed interface Search {
    record Found(Tools tools) implements Search {}

    /** {@code reason} says what to do. */
    record Missing(String reason) implements Search {}
  }

  private final PostgresSettings settings;
  private final Map<Optional<Integer>, Tools> found = new ConcurrentHashMap<>();
  private final AcceptedParameters accepted = new AcceptedParameters();
  private volatile Optional<Integer> clusterMajor = Optional.empty();

  public PostgresInstallation(PostgresSettings settings) {
    this.settings = settings;
  }

  /** Sets the major version of the cluster's data; empty while that is not known. */
  public void expect(Optional<Integer> major) {
    clusterMajor = major;
  }

  public Search find() {
    return find(PgVersion.majorOf(settings.dataDir()).or(() -> clusterMajor));
  }

  /**
   * For a clone. The data that it replaces may be of the version before an upgrade.
   *
   * @param ofSource asks the server to be cloned, if no agent has reported the version
   */
  public Search findForClone(Supplier<Optional<Integer>> ofSource) {
    return find(clusterMajor.or(ofSource).or(() -> PgVersion.majorOf(settings.dataDir())));
  }

  /** Finds the tools for this major version, or for any version if it is empty. */
  public Search find(Optional<Integer> major) {
    var known = found.get(major);
    if (known != null) {
      return new Search.Found(known);
    }
    var search = search(major);
    if (search instanceof Search.Found(var tools) && major.isPresent()) {
      found.put(major, tools);
    }
    return search;
  }

  /** As {@link #find}, for callers that do not report why they are missing. */
  public Optional<Tools> found() {
    return find() instanceof Search.Found(var tools) ? Optional.of(tools) : Optional.empty();
  }

  private Search search(Optional<Integer> major) {
    try {
      return switch (PgBinaries.find(settings.binDir(), major)) {
        case PgBinaries.Search.Found(var binaries) ->
            new Search.Found(new Tools(binaries, OsUser.of(settings.dataDir()), accepted));
        case PgBinaries.Search.Missing(var reason) -> new Search.Missing(reason);
      };
    } catch (IllegalStateException e) {
      return new Search.Missing(String.valueOf(e.getMessage()));
    }
  }
}
