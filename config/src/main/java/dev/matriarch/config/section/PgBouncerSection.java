package dev.matriarch.config.section;

import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.config.yaml.Section;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads {@code pgbouncer}. */
public final class PgBouncerSection {
  private PgBouncerSection() {}

  public static PgBouncerSettings read(Section root, boolean hasPostgres) {
    var section = root.sectionOrEmpty("pgbouncer");
    var settings = new PgBouncerSettings(sockets(section), databases(section));
    section.finish(Map.of());
    if (root.value("pgbouncer").isEmpty()) {
      return PgBouncerSettings.NONE;
    }
    if (!hasPostgres) {
      root.problem("pgbouncer", "Remove this section. A witness cannot control PgBouncer.");
    }
    var isValid = settings.sockets().stream().allMatch(RoutingKeys::isSocket);
    if (settings.sockets().isEmpty() || !isValid) {
      section.problem(
          "socket",
          "Specify the path of PgBouncer's Unix socket, such as"
              + " '/var/run/postgresql/.s.PGSQL.6432', or a list of them.");
    }
    return settings;
  }

  private static List<Path> sockets(Section section) {
    return section.oneOrMore("socket").stream()
        .map(it -> Path.of(it.replace('\0', ' ')).normalize())
        .distinct()
        .toList();
  }

  private static SortedMap<String, String> databases(Section parent) {
    var section = parent.sectionOrEmpty("databases");
    var databases = new TreeMap<String, String>();
    for (var name : section.keys()) {
      var options = section.text(name).orElse("").strip();
      RoutingKeys.databaseProblem(name, options).ifPresent(it -> section.problem(name, it));
      databases.put(name, options);
    }
    if (databases.isEmpty()) {
      databases.put("*", "");
    }
    return Collections.unmodifiableSortedMap(databases);
  }
}
