package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.postgres.file.ParameterText;
import java.util.Collection;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The content of a generated {@code postgresql.conf}. Texts have one character for each byte,
 * because a file that was taken over may be in any encoding.
 *
 * @param head the header and the include, which the settings override
 * @param values by parameter, as in the file: quoted and escaped
 */
record ConfText(String head, SortedMap<String, String> values) {
  private static final Pattern SETTING =
      Pattern.compile("(?d)(?!include(?:_dir|_if_exists)? )([A-Za-z_][\\w$.]*) = (.*)");

  static ConfText of(ConfLocation place, Map<String, String> settings) {
    return new ConfText(bytewise(PgConf.HEADER + place.include()), new TreeMap<>()).with(settings);
  }

  static ConfText parse(String text) {
    var head = new StringBuilder();
    var values = new TreeMap<String, String>();
    for (var line : text.split("(?<=\n)", -1)) {
      var setting = SETTING.matcher(line);
      if (setting.lookingAt()) {
        values.put(setting.group(1), setting.group(2));
      } else if (!line.isEmpty()) {
        head.append(line).append(line.endsWith("\n") ? "" : "\n");
      }
    }
    return new ConfText(head.toString(), values);
  }

  String render() {
    var text = new StringBuilder(head);
    values.forEach((name, value) -> text.append(name).append(" = ").append(value).append('\n'));
    return SynchronizedSlots.follow(text.toString());
  }

  /** Whether the agent has written the file. */
  boolean isOurs() {
    return head.startsWith(PgConf.HEADER);
  }

  /** The value as in the file; empty if it is not set. */
  String quoted(String name) {
    return values.getOrDefault(name, "");
  }

  boolean has(String name, String value) {
    return quoted(name).equals(bytewise(ParameterText.quote(value)));
  }

  /**
   * @throws IllegalArgumentException if PostgreSQL could not read a name or a value
   */
  ConfText with(Map<String, String> settings) {
    var added = parse(bytewise(ParameterText.of(new TreeMap<>(settings))));
    return new ConfText(head + added.head, values).withQuoted(added.values);
  }

  ConfText withQuoted(Map<String, String> more) {
    var all = new TreeMap<>(values);
    all.putAll(more);
    return new ConfText(head, all);
  }

  ConfText without(Collection<String> names) {
    var rest = new TreeMap<>(values);
    names.forEach(rest::remove);
    return new ConfText(head, rest);
  }

  /** A copy in which these parameters are as in {@code other}, or absent if they are there. */
  ConfText keeping(Collection<String> names, ConfText other) {
    var kept = new TreeMap<>(other.values);
    kept.keySet().retainAll(names);
    return without(names).withQuoted(kept);
  }

  static String bytewise(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }
}
