package dev.matriarch.config.source;

import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.config.yaml.YamlValue.Sequence;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/**
 * An environment variable that sets a configuration key.
 *
 * @param path the key's path, such as {@code restapi.listen}
 */
public record Variable(String name, String path, Form form) {

  /** How a value is written. */
  public enum Form {
    TEXT("a string"),
    /** A YAML flow sequence; the brackets are optional. */
    LIST("a list, such as 'one','two'"),
    /** A YAML flow mapping; the braces are optional. */
    MAP("name-value pairs, such as 'one: 1, two: 2'"),
    /** As a list, or one element on each line: commas belong to the elements. */
    LINES("a list with one element per line"),
    /** As a map; a member without an address is reached by its name. */
    MEMBERS("the members with their addresses, such as 'node1: 10.0.0.1, node2: 10.0.0.2'");

    private final String meaning;

    Form(String meaning) {
      this.meaning = meaning;
    }

    public String meaning() {
      return meaning;
    }
  }

  /** Parses the value. If it is malformed, returns empty and adds a finding. */
  Optional<YamlValue> read(String text, Findings findings) {
    Optional<YamlValue> value =
        switch (form) {
          case TEXT -> Optional.of(new Scalar(text, text, 0));
          case LIST -> yaml(isList(text) ? text : "[" + text + "]", findings);
          case MAP -> map(text, findings);
          case LINES -> isList(text) ? yaml(text, findings) : Optional.of(lines(text));
          case MEMBERS ->
              (text.strip().matches("(?s)[\\[-].*") ? yaml(text, findings) : map(text, findings))
                  .flatMap(Variable::members);
        };
    var fits =
        value.filter(it ->
            switch (form) {
              case TEXT -> true;
              case LIST, LINES -> it instanceof Sequence;
              case MAP, MEMBERS -> it instanceof Mapping;
            });
    if (fits.isEmpty()) {
      findings.problem(path, text, "Specify %s.".formatted(form.meaning()), 0);
    }
    return fits;
  }

  private Optional<YamlValue> yaml(String text, Findings findings) {
    return YamlDocument.value(text, path, findings);
  }

  /** Parses a mapping in YAML's flow style or block style. */
  private Optional<YamlValue> map(String text, Findings findings) {
    return text.strip().startsWith("{")
        ? yaml(text, findings)
        : yaml("{" + text + "}", findings).or(() -> yaml(text, findings));
  }

  private static boolean isList(String text) {
    return text.strip().startsWith("-") || text.strip().startsWith("[");
  }

  private static Sequence lines(String text) {
    return new Sequence(
        text.lines()
            .map(String::strip)
            .filter(it -> !it.isEmpty())
            .<YamlValue>map(it -> new Scalar(it, it, 0))
            .toList(),
        0);
  }

  private static Optional<YamlValue> members(YamlValue written) {
    var result = new LinkedHashMap<String, YamlValue>();
    switch (written) {
      case Mapping(var entries, _) ->
          entries.forEach((member, address) -> {
            if (address instanceof Nothing) {
              putByName(member, result);
            } else {
              result.put(member, address);
            }
          });
      case Sequence(var values, _) -> {
        for (var value : values) {
          if (!(value instanceof Scalar(_, var member, _))) {
            return Optional.empty();
          }
          putByName(member, result);
        }
      }
      case Scalar _, Nothing _ -> {
        return Optional.empty();
      }
    }
    return Optional.of(new Mapping(result, 0));
  }

  /** {@code node1} or {@code node1:7400}. */
  private static void putByName(String member, LinkedHashMap<String, YamlValue> members) {
    members.put(member.replaceFirst(":\\d+$", ""), new Scalar(member, member, 0));
  }

  /** The keys of the path, from the top. */
  List<String> keys() {
    return List.of(path.split("\\.", -1));
  }
}
