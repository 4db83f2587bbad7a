package dev.matriarch.config.section;

import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads how replicas are made: {@code create_replica_methods}, and the sections that it names. */
final class ReplicaMethodKeys {
  static final String METHODS = "create_replica_methods";
  static final String OLDER = "create_replica_method";

  /**
   * Methods treated as pg_basebackup. Debian's wrapper differs only in where it puts the
   * configuration.
   */
  private static final Set<String> COPIES = Set.of("basebackup", "pg_clonecluster");

  /**
   * Keys that are not passed to the script. Existing data is moved aside regardless of {@code
   * keep_data}.
   */
  private static final Set<String> OF_METHOD =
      Set.of("command", "no_params", "no_leader", "no_master", "keep_data");

  private ReplicaMethodKeys() {}

  /** Every section with a command. */
  static Map<String, ReplicaMethod> defined(Section postgresql) {
    var defined = new HashMap<String, ReplicaMethod>();
    postgresql
        .object()
        .forEach((name, value) -> {
          if (!IgnoredKeys.POSTGRESQL.containsKey(name)
              && value instanceof Map<?, ?> section
              && section.get("command") != null) {
            method(postgresql, name).ifPresent(it -> defined.put(name, it));
          }
        });
    return Map.copyOf(defined);
  }

  static List<ReplicaMethod> read(Map<String, ReplicaMethod> defined, Section postgresql) {
    var methods =
        names(postgresql).stream()
            .flatMap(name ->
                Optional.ofNullable(defined.get(name)).or(() -> method(postgresql, name)).stream())
            .distinct()
            .toList();
    return methods.isEmpty() ? List.of(new ReplicaMethod.Copy()) : methods;
  }

  static List<String> names(Section postgresql) {
    var older = names(postgresql, OLDER);
    var names = names(postgresql, METHODS);
    return names.isEmpty() ? older : names;
  }

  /** Reads the method names from a list or a string. */
  private static List<String> names(Section postgresql, String key) {
    return postgresql.at(key).orElse(null) instanceof Scalar(_, var text, _)
        ? List.of(text.strip().split("[\\s,]+", -1))
        : postgresql.lines(key);
  }

  private static Optional<ReplicaMethod> method(Section postgresql, String name) {
    if (COPIES.contains(name) || name.isEmpty()) {
      return name.isEmpty() ? Optional.empty() : Optional.of(new ReplicaMethod.Copy());
    }
    var section = postgresql.sectionOrEmpty(name);
    if (section.value("command").isEmpty()) {
      section.missing(
          "command",
          "Specify the command that creates a replica, or remove '%s' from '%s'."
              .formatted(name, METHODS));
      return Optional.empty();
    }
    var parameters = ScriptKeys.arguments(section, OF_METHOD);
    var needsLeader = !section.flag("no_leader").or(() -> section.flag("no_master")).orElse(false);
    return ScriptKeys.words(section, "command")
        .map(words ->
            new ReplicaMethod.Script(
                name, words, !section.flag("no_params").orElse(false), needsLeader, parameters));
  }
}
