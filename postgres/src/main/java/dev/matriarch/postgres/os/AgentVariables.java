package dev.matriarch.postgres.os;

import java.util.Set;

/**
 * Variables of the environment that are for the agent alone. The programs that it starts do not get
 * them: commands that those run in turn, as {@code archive_command}, would see its secrets, and
 * with {@code PGPASSWORD} no program looks into the file of passwords that it is given.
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
