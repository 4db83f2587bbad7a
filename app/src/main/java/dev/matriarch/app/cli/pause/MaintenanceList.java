package dev.matriarch.app.cli.pause;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeSet;

/** The members in maintenance mode, which the dynamic configuration lists. */
public final class MaintenanceList {
  private static final String KEY = "maintenance";

  private MaintenanceList() {}

  /**
   * Adds or removes a name, if necessary.
   *
   * @throws CliFailure if the configuration cannot be read or changed
   */
  public static void set(AgentClient agents, String name, boolean isListed) {
    var current = TargetCluster.settings(agents, List.of());
    var members = new TreeSet<String>();
    if (current.get(KEY) instanceof List<?> before) {
      before.forEach(it -> members.add(String.valueOf(it)));
    }
    if (isListed ? !members.add(name) : !members.remove(name)) {
      return;
    }
    var wanted = new LinkedHashMap<>(current);
    wanted.put(KEY, List.copyOf(members));
    if (members.isEmpty()) {
      wanted.remove(KEY);
    }
    var reply = agents.configure(wanted, SettingsChange.version(current));
    if (reply.status() != 200) {
      throw new CliFailure("%s (status %d)".formatted(reply.text(), reply.status()));
    }
  }
}
