package dev.matriarch.config.section;

import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.config.yaml.Section;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads {@code pgbouncer}. */
public final class PgBouncerSection {
  private static final Pattern SOCKET = Pattern.compile("[.]s[.]PGSQL[.][1-9][0-9]{0,4}");
  private static final Pattern OPTION =
      Pattern.compile("\\G\\s*(\\w+)\\s*=\\s*(?:'(?:[^']|'')*+'|[^\\s']+)(?=\\s|$)");
  private static final Set<String> RESERVED = Set.of("host", "port", "connect_query");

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
    var isValid =
        settings.sockets().stream()
            .allMatch(it -> it.isAbsolute() && SOCKET.matcher("" + it.getFileName()).matches());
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
      problem(name, options).ifPresent(it -> section.problem(name, it));
      databases.put(name, options);
    }
    if (databases.isEmpty()) {
      databases.put("*", "");
    }
    return Collections.unmodifiableSortedMap(databases);
  }

  private static Optional<String> problem(String name, String options) {
    if (name.isEmpty() || (name + options).chars().anyMatch(Character::isISOControl)) {
      return Optional.of("Specify a database name and its options on one line.");
    }
    if (name.equals("pgbouncer")) {
      return Optional.of("Choose another name. This one is PgBouncer's console.");
    }
    var found = OPTION.matcher(options).results().toList();
    if ((found.isEmpty() ? 0 : found.getLast().end()) < options.length()) {
      return Optional.of("Specify options as in pgbouncer.ini, such as 'dbname=app pool_size=20'.");
    }
    return found.stream()
        .map(it -> it.group(1))
        .filter(RESERVED::contains)
        .findFirst()
        .map("Remove %s. The agent sets host, port and connect_query."::formatted);
  }
}
