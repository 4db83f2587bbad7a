package dev.matriarch.postgres.os;

import java.util.Set;

/**
 * The environment variables that child processes must not inherit. Commands such as {@code
 * archive_command} would see the agent's secrets, and {@code PGPASSWORD} would override the
 * password file.
 */
public final class AgentVariables {
  private static final Set<String> NAMES =
      Set.of("NOTIFY_SOCKET", "PGPASSWORD", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS");

  private AgentVariables() {}

  public static boolean contains(String name) {
    return name.startsWith("MATRIARCH_")
        || name.startsWith("PATRONI_")
        || name.startsWith("WATCHDOG_")
        || name.startsWith("LISTEN_")
        || NAMES.contains(name);
  }
}
