package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.process.PgVersion;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Chooses {@code recovery_init_sync_method}. By default a crashed server opens and flushes every
 * file before recovery, which takes seconds on a busy disk. {@code syncfs} is faster (PostgreSQL
 * documentation, "Error Handling"), but Linux reports its errors only since 5.8.
 */
public final class CrashSyncMethod {
  private static final String PARAMETER = "recovery_init_sync_method";
  private static final Pattern LINUX = Pattern.compile("(\\d+)\\.(\\d+)\\b.*");
  private static final int FIRST_KERNEL = 5;
  private static final int FIRST_KERNEL_MINOR = 8;

  private CrashSyncMethod() {}

  /** What to set on this host, unless the operator has set it. */
  public static Map<String, String> defaults(PgVersion version) {
    return defaults(version, System.getProperty("os.name"), System.getProperty("os.version"));
  }

  static Map<String, String> defaults(PgVersion version, String system, String release) {
    var kernel = LINUX.matcher(release);
    if (!version.traits().canFlushFileSystems() || !system.equals("Linux") || !kernel.matches()) {
      return Map.of();
    }
    var major = Integer.parseInt(kernel.group(1));
    var reports =
        major > FIRST_KERNEL
            || (major == FIRST_KERNEL && Integer.parseInt(kernel.group(2)) >= FIRST_KERNEL_MINOR);
    return reports ? Map.of(PARAMETER, "syncfs") : Map.of();
  }
}
