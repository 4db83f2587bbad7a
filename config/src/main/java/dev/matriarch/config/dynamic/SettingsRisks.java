package dev.matriarch.config.dynamic;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.settings.ServerKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Warnings about valid settings that expose a cluster. None contains a secret. */
public final class SettingsRisks {
  private static final Pattern TRUST =
      Pattern.compile(
          "\\s*host\\w*(?:\\s+(?:\"[^\"]*+\"|,\\s*+|[^\\s#\",])++){2}\\s+([^\\s/#]+)\\S*(?:\\s+[\\d.:a-f]+)?\\s+\"?trust\\b.*");

  private SettingsRisks() {}

  /**
   * The lines for {@code pg_hba.conf} in a {@code postgresql} section, by the key that has them.
   */
  public static SortedMap<String, List<String>> hba(List<String> general, ServerKeys keys) {
    var all = new TreeMap<>(Map.of("postgresql.pg_hba", general));
    ServerKeys.byRole(ServerKeys.HBA).forEach(it -> all.put("postgresql." + it, keys.linesOf(it)));
    return all;
  }

  /** One warning for each line of {@code key} that admits other hosts without authentication. */
  public static List<String> trust(String key, List<String> hba) {
    return hba.stream()
        .flatMap(String::lines)
        .map(TRUST::matcher)
        .filter(Matcher::matches)
        .filter(it -> !it.group(1).equals("samehost") && !ListenAddress.isLoopback(it.group(1)))
        .map(it ->
            "%s allows other hosts to connect without a password: \"%s\". Use scram-sha-256."
                .formatted(key, Secrets.hidden(it.group().strip())))
        .toList();
  }

  /** The risks that a change of the dynamic configuration adds. */
  public static List<String> added(Map<String, Object> before, Map<String, Object> after) {
    var old = of(before);
    return of(after).stream().filter(it -> !old.contains(it)).toList();
  }

  private static List<String> of(Map<String, Object> config) {
    var settings = DynamicSettingsReader.read(config).settings();
    var all = new ArrayList<String>();
    hba(settings.pgHba(), settings.serverKeys()).forEach((key, it) -> all.addAll(trust(key, it)));
    JsonNode json = SettingsChange.JSON.valueToTree(config);
    secretKeys("", json, Secrets.hidden(json))
        .forEach(it ->
            all.add(
                it
                    + " contains a secret. All members, and etcd if it is used, store it"
                    + " unencrypted, and every REST login can read it."));
    return all;
  }

  private static Stream<String> secretKeys(String path, JsonNode real, JsonNode shown) {
    return real.isObject()
        ? real.propertyStream()
            .flatMap(
                it -> secretKeys(path + "." + it.getKey(), it.getValue(), shown.path(it.getKey())))
        : Stream.of(path.substring(1)).filter(_ -> !real.equals(shown));
  }
}
