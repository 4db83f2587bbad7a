package dev.matriarch.config.source;

import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.Origin;
import dev.matriarch.config.yaml.Origins;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The environment variables that configure the agent. An empty variable counts as unset. */
final class Environment {
  private final Map<String, String> set = new TreeMap<>();

  Environment(Map<String, String> environment) {
    environment.forEach((name, value) -> {
      if (name.startsWith(KnownVariables.PREFIX) && !value.isBlank()) {
        set.put(name, value);
      }
    });
  }

  /** The value of {@code PATRONI_CONFIGURATION}, which replaces the file. */
  Optional<String> configuration() {
    return Optional.ofNullable(set.get(KnownVariables.CONFIGURATION));
  }

  /** The names of the variables that are set and correspond to a key. */
  List<String> known() {
    return set.keySet().stream().filter(KnownVariables.byName()::containsKey).toList();
  }

  /** Applies the variables on top of the file. */
  Mapping over(Mapping file, Findings findings) {
    warnOfUnknown(findings);
    var result = file;
    for (var variable : KnownVariables.byName().values()) {
      var text = set.get(variable.name());
      if (text != null) {
        var origin = Origin.variable(variable.name());
        findings.reading(Optional.of(origin));
        var value = variable.read(text, findings);
        findings.reading(Optional.empty());
        if (value.isPresent()) {
          recordOrigin(variable, value.get(), file, findings.origins());
          result = Layers.over(result, nested(variable.keys(), value.get()));
        }
      }
    }
    return result;
  }

  /**
   * Records the variable as the origin of its key, and of an ignored section that is not in the
   * file.
   */
  private void recordOrigin(Variable variable, YamlValue value, Mapping file, Origins origins) {
    origins.put(variable.path(), value, Origin.variable(variable.name()));
    var section = variable.keys().getFirst();
    if (IgnoredKeys.ROOT.containsKey(section) && !file.entries().containsKey(section)) {
      var all =
          KnownVariables.byName().values().stream()
              .filter(it -> set.containsKey(it.name()) && it.keys().getFirst().equals(section))
              .toList();
      var name =
          all.size() == 1
              ? variable.name()
              : variable.name().replaceFirst("(PATRONI_[^_]+_).*", "$1…");
      origins.put(section, new Mapping(Map.of(), 0), Origin.variable(name));
    }
  }

  private static Mapping nested(List<String> keys, YamlValue value) {
    var below = keys.size() == 1 ? value : nested(keys.subList(1, keys.size()), value);
    return new Mapping(new LinkedHashMap<>(Map.of(keys.getFirst(), below)), 0);
  }

  private void warnOfUnknown(Findings findings) {
    for (var name : set.keySet()) {
      if (KnownVariables.byName().containsKey(name)
          || name.equals(KnownVariables.CONFIGURATION)
          || UnknownVariable.isOfOthers(name)) {
        continue;
      }
      if (UnknownVariable.isOfRole(name)) {
        findings.unused(name, IgnoredKeys.NO_ROLES);
      } else {
        findings.warn(UnknownVariable.sentence(name));
      }
    }
  }

  /** Warns that these variables are ignored because another source has the whole configuration. */
  static void warnOfUseless(List<String> names, String why, Findings findings) {
    names.forEach(it -> findings.unused(it, why));
  }
}
