package dev.matriarch.protocol.postgres;

import java.time.Instant;
import java.util.Set;

/**
 * What a server shows of the configuration files that it has loaded. The agent writes these values
 * into {@code postgresql.conf} as custom parameters.
 *
 * @param revision of the wanted files that they were written for
 * @param readAt when the session that shows them has read the files
 * @param skipsZeroFill the agent has turned {@code wal_init_zero} off
 * @param keepsSegments the agent has turned {@code wal_recycle} off
 */
public record LoadedFiles(
    long revision, Instant readAt, boolean skipsZeroFill, boolean keepsSegments) {
  public static final String REVISION = "matriarch.revision";
  public static final String SKIPS_ZERO_FILL = "matriarch.skips_zero_fill";
  public static final String KEEPS_SEGMENTS = "matriarch.keeps_segments";

  /** They are not settings, and must not be carried into another configuration. */
  public static final Set<String> PARAMETERS = Set.of(REVISION, SKIPS_ZERO_FILL, KEEPS_SEGMENTS);
}
