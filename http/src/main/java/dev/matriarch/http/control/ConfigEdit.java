package dev.matriarch.http.control;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.config.dynamic.BareSlots;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.http.exchange.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A change of the dynamic configuration by a client that may have read it without its secrets. */
public final class ConfigEdit {
  private static final Pattern HARMLESS =
      Pattern.compile("true|false|on|off|-?[\\d.]{1,12} ?[a-zA-Z]{0,3}");

  private final JsonNode current;
  private final JsonNode wanted;
  private final JsonNode result;
  private final boolean restores;
  private final List<String> unresolved = new ArrayList<>();

  /**
   * @param replaces whether {@code body} is the whole configuration, or a merge patch
   */
  public ConfigEdit(Map<String, Object> settings, boolean replaces, JsonNode body) {
    current = SettingsChange.JSON.valueToTree(settings);
    wanted = restored("", current, body);
    restores = !wanted.equals(body);
    result =
        SettingsChange.JSON.valueToTree(
            BareSlots.patched(replaces ? Map.of() : settings, map(wanted)));
  }

  /** The request's body with the secrets put back. */
  public String body() {
    return wanted.toString();
  }

  /** The request's query, expecting the version that has the secrets. */
  public String query(String rawQuery) {
    var expected = Query.parse(rawQuery).first("expected");
    var isOfCurrent =
        expected.map(SettingsChange.version(map(Secrets.hidden(current)))::equals).orElse(restores);
    return isOfCurrent ? "expected=" + SettingsChange.version(map(current)) : rawQuery;
  }

  /** The errors of values whose secret could not be put back. */
  public List<String> mistakes() {
    return unresolved.stream()
        .distinct()
        .map(it ->
            "%s has a changed value that contains %s. Write the secret in its place."
                .formatted(it, Problem.HIDDEN))
        .toList();
  }

  public boolean turnsOnTls() {
    return requiresTls(result) && !requiresTls(current);
  }

  private static boolean requiresTls(JsonNode config) {
    return DynamicSettingsReader.read(map(config)).settings().security().restapiTls();
  }

  /** The changed keys. Only numbers and booleans are shown, because any text could be a secret. */
  public String changes() {
    return changes("", current, result, Secrets.hidden(result)).collect(Collectors.joining(", "));
  }

  private static Stream<String> changes(
      String path, JsonNode before, JsonNode after, JsonNode shown) {
    if (before.isObject() || after.isObject()) {
      return Stream.concat(before.propertyStream(), after.propertyStream())
          .map(Map.Entry::getKey)
          .distinct()
          .sorted()
          .flatMap(it -> changes(below(path, it), before.path(it), after.path(it), shown.path(it)));
    }
    if (before.toString().equals(after.toString())) {
      return Stream.empty();
    }
    if (after.isMissingNode()) {
      return Stream.of(path + " removed");
    }
    return Stream.of(
        path + (HARMLESS.matcher(shown.asText()).matches() ? "=" + shown.asText() : " changed"));
  }

  private JsonNode restored(String path, JsonNode real, JsonNode given) {
    if (!given.toString().contains(Problem.HIDDEN)) {
      return given;
    }
    if (given.isObject()) {
      var shown = Secrets.hidden(real);
      var copy = JsonNodeFactory.instance.objectNode();
      given.forEachEntry((key, value) ->
          copy.set(
              key,
              value.equals(shown.path(key))
                  ? real.path(key)
                  : restored(below(path, key), real.path(key), value)));
      return copy;
    }
    if (given.isArray()) {
      var copy = JsonNodeFactory.instance.arrayNode();
      var byShown =
          real.valueStream().distinct().collect(Collectors.groupingBy(it -> Secrets.hidden(it)));
      for (var line : given) {
        var same = byShown.getOrDefault(line, List.of());
        copy.add(
            same.size() == 1
                ? same.getFirst()
                : restored(path, JsonNodeFactory.instance.missingNode(), line));
      }
      return copy;
    }
    unresolved.add(path);
    return given;
  }

  private static String below(String path, String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  private static Map<String, Object> map(JsonNode json) {
    return SettingsChange.JSON.convertValue(json, new TypeReference<>() {});
  }
}
