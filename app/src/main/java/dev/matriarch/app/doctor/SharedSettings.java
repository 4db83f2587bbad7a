package dev.matriarch.app.doctor;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The settings that should be equal on all members with PostgreSQL. No value contains a secret. */
final class SharedSettings {

  private static final String UNSET = "not set";
  private static final String HBA = "postgresql.pg_hba";
  private static final List<String> PARAMETERS =
      List.of("archive_mode", "ssl", "shared_preload_libraries");

  private SharedSettings() {}

  /** The values of one member, by key. */
  static Map<String, String> of(AgentSettings settings, DynamicSettings dynamic) {
    if (settings.postgresql().isEmpty()) {
      return Map.of();
    }
    var postgres = settings.postgresql().get();
    var values = new TreeMap<String, String>();
    values.put("postgresql.authentication.superuser.username", postgres.superuser().username());
    values.put("postgresql.authentication.replication.username", postgres.replication().username());
    if (settings.tags().withImplied().mayLead()) {
      values.put(
          "virtual_ip" + settings.tags().site().map(" on site "::concat).orElse(""),
          listed(settings.virtualIps()));
      values.put("pgbouncer.databases", listed(settings.pgBouncer().databases().keySet()));
      var primary = RoleSettings.of(SettingsRole.PRIMARY, dynamic, postgres);
      values.put(HBA, summary(primary.hba()));
      var parameters = EffectiveParameters.of(primary.dynamic(), primary.local(), settings.scope());
      for (var name : PARAMETERS) {
        var value = parameters.getOrDefault(name, UNSET);
        values.put(
            "postgresql.parameters." + name,
            Quantity.truth(value)
                .map(it -> it ? "on" : "off")
                .orElse(value.replaceAll("\\s*,\\s*", ",")));
      }
    }
    return Collections.unmodifiableMap(values);
  }

  private static String listed(Collection<String> values) {
    return values.isEmpty() ? UNSET : String.join(" ", new TreeSet<>(values));
  }

  /** Leaves out the options, which can contain passwords. */
  private static String summary(List<String> lines) {
    var rules =
        lines.stream()
            .map(it -> it.replaceFirst("[=#].*", "").strip().replaceAll("\\s+", " "))
            .filter(it -> !it.isEmpty())
            .toList();
    return rules.isEmpty()
        ? UNSET
        : "%d lines with checksum %08x".formatted(rules.size(), rules.hashCode());
  }

  /** Compares each key among the members that report it. */
  static List<Finding> compare(Map<String, HostReport> reports) {
    var byKey = new TreeMap<String, Map<String, Set<String>>>();
    reports.forEach((member, report) ->
        report
            .settings()
            .forEach((key, value) ->
                byKey
                    .computeIfAbsent(key, _ -> new TreeMap<>())
                    .computeIfAbsent(value, _ -> new TreeSet<>())
                    .add(member)));
    var findings =
        byKey.entrySet().stream()
            .filter(it -> it.getValue().size() > 1)
            .map(it -> difference(it.getKey(), it.getValue()))
            .toList();
    var compared = reports.values().stream().filter(it -> !it.settings().isEmpty()).count();
    return findings.isEmpty() && compared > 1
        ? List.of(
            Check.CONFIGURATION.ok("the members agree on " + String.join(", ", byKey.keySet())))
        : findings;
  }

  /** Lines for a host's own address are common in pg_hba, so a difference there is only a note. */
  private static Finding difference(String key, Map<String, Set<String>> membersByValue) {
    return Check.CONFIGURATION.found(
        key.equals(HBA) ? Finding.Status.NOTE : Finding.Status.WARNING,
        membersByValue.entrySet().stream()
            .map(it -> "%s (%s)".formatted(it.getKey(), String.join(", ", it.getValue())))
            .collect(Collectors.joining("; ", key + " differs between the members: ", "")),
        "Compare the members' configuration files: the cluster would behave differently after a"
            + " failover.");
  }
}
