package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.time.Duration;
import java.util.Optional;

/**
 * What PostgreSQL's configuration files are to contain.
 *
 * @param revision the time at which the inputs last changed, so that no earlier agent has used it.
 *     Any user can read it from the server, where a checksum would help to guess a secret setting
 * @param inputs empty if the next decision is to begin a new revision
 * @param attempts the writes of this revision; they space the next one
 */
public record WantedFiles(long revision, Optional<Inputs> inputs, Streak attempts) {
  public static final WantedFiles UNKNOWN = new WantedFiles(0, Optional.empty(), Streak.NONE);

  /**
   * What the node machine knows of the files' content. A change of anything else, such as the
   * member's own settings, is announced by a request to configure.
   *
   * @param repositoryCommand see {@link HostObservations#repositoryCommand}
   */
  public record Inputs(DynamicSettings settings, Optional<String> repositoryCommand) {}

  public WantedFiles with(Inputs current, Duration now) {
    return inputs.equals(Optional.of(current))
        ? this
        : new WantedFiles(Math.max(revision + 1, now.toNanos()), Optional.of(current), Streak.NONE);
  }

  public WantedFiles outdated() {
    return new WantedFiles(revision, Optional.empty(), Streak.NONE);
  }

  public WantedFiles attempted(Duration now) {
    return new WantedFiles(revision, inputs, attempts.again(Duration.ofHours(1), now));
  }

  public boolean isLoaded(LoadedFiles loaded) {
    return inputs.isPresent() && loaded.revision() == revision;
  }
}
