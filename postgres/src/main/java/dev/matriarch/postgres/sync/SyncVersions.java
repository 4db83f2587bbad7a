package dev.matriarch.postgres.sync;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Optional;

/**
 * Which servers may be used in synchronous mode. Older ones may acknowledge commits that no standby
 * has right after a start, see {@link ServerTraits#firstThatWaits()}.
 */
public final class SyncVersions {
  private SyncVersions() {}

  /** Why this version must not be used, with the remedy; empty if it may be. */
  public static Optional<String> problem(PgVersion version) {
    var first = version.traits().firstThatWaits();
    return first.filter(it -> version.minor() >= it).isPresent()
        ? Optional.empty()
        : Optional.of(
            "synchronous mode requires PostgreSQL %s, but this is %s: %s, or set synchronous_mode to off"
                .formatted(
                    ServerTraits.allThatWait(),
                    version,
                    first
                        .map(it -> "install %d.%d or newer".formatted(version.major(), it))
                        .orElse("upgrade it")));
  }

  /** The same, if these settings ask for synchronous mode. */
  public static Optional<String> problem(PgVersion version, DynamicSettings settings) {
    return settings.synchronous().mode() == SyncMode.OFF ? Optional.empty() : problem(version);
  }

  /**
   * As {@link #problem(PgVersion)} for a running server.
   *
   * @param serverVersion {@code server_version_num}, 150018 for 15.18
   */
  public static Optional<String> problem(int serverVersion) {
    return problem(new PgVersion(serverVersion / 10_000, serverVersion % 10_000));
  }
}
