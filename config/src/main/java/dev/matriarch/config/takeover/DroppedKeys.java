package dev.matriarch.config.takeover;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.yaml.IgnoredKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The keys that Patroni may apply and this agent does not, a sentence each. Only those that are
 * known to have no effect on data, access or availability are left out, because an unknown key may
 * be one of a newer Patroni.
 */
public final class DroppedKeys {
  /** How the readers begin a warning about a key or value that is not used. */
  private static final Pattern NOT_USED =
      Pattern.compile("\\S+ is (ignored|not )|.+ is not a known ");

  private static final Set<String> HARMLESS_REASONS =
      Set.of(IgnoredKeys.NEEDLESS, IgnoredKeys.OF_MEMBER, IgnoredKeys.UNLISTED);

  /** Keys for a new cluster, for logs and for commands, and those that Patroni overrides too. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "(bootstrap|log|ctl|postgresql\\.(parameters\\w*|recovery_conf|basebackup|rewind))\\.");

  /** Known keys that have no effect where they are in Patroni either, or whose aim always holds. */
  private static final Pattern WITHOUT_EFFECT =
      Pattern.compile(
          "PATRONI_\\w+|check_timeline|max_timelines_history|slots\\..+"
              + "|postgresql\\.(use_slots|post_init|post_bootstrap)"
              + "|restapi\\.(keyfile|keyfile_password|verify_client|https_extra_headers)");

  private DroppedKeys() {}

  /** Those of a dynamic configuration. */
  public static List<String> of(Map<String, Object> configuration) {
    var reading = DynamicSettingsReader.read(configuration);
    var unused = new HashMap<>(reading.unused());
    unused
        .keySet()
        .removeIf(it ->
            it.endsWith("_stop_timeout") && "0".equals(String.valueOf(configuration.get(it))));
    return of(reading.warnings(), unused);
  }

  /**
   * Those that a reader has found.
   *
   * @param unused the paths of known keys without effect, each with the reason
   */
  public static List<String> of(List<String> warnings, Map<String, String> unused) {
    var dropped = new ArrayList<String>();
    warnings.stream().filter(it -> NOT_USED.matcher(it).lookingAt()).forEach(dropped::add);
    unused.forEach((path, why) -> {
      if (!HARMLESS_REASONS.contains(why) && !WITHOUT_EFFECT.matcher(path).matches()) {
        dropped.add(path + " has no effect: " + why);
      }
    });
    return dropped.stream().filter(it -> !HARMLESS.matcher(it).lookingAt()).sorted().toList();
  }
}
