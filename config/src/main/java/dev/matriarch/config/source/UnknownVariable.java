package dev.matriarch.config.source;

import dev.matriarch.config.yaml.MisplacedKey;
import dev.matriarch.config.yaml.NearestKey;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Builds the warning for an unknown {@code PATRONI_*} environment variable. */
final class UnknownVariable {
  /**
   * Variables that Kubernetes sets for services, or that container images set for their version.
   */
  private static final Pattern OF_OTHERS =
      Pattern.compile(
          "PATRONI_(\\w+_)?(SERVICE_HOST|SERVICE_PORT(_\\w+)?|PORT(_\\d+_\\w+)?|VERSION)");

  /** Variables with which old Patroni versions created roles at bootstrap. */
  private static final Pattern OF_ROLE = Pattern.compile("PATRONI_\\w+_(PASSWORD|OPTIONS)");

  /** Sections that accept arbitrary keys. */
  private static final List<String> OPEN_SECTIONS = List.of("postgresql.parameters", "tags");

  private static final int TYPOS_MAX = 2;

  private UnknownVariable() {}

  static boolean isOfOthers(String name) {
    return OF_OTHERS.matcher(name).matches();
  }

  static boolean isOfRole(String name) {
    return OF_ROLE.matcher(name).matches() && meant(name).isEmpty() && key(name).isEmpty();
  }

  /** The warning for this variable. */
  static String sentence(String name) {
    var advice =
        key(name)
            .map(UnknownVariable::instead)
            .or(() -> meant(name).map("Did you mean %s?"::formatted))
            .orElse("Remove it.");
    return "%s is not a known environment variable and has no effect. %s".formatted(name, advice);
  }

  private static String instead(String key) {
    return KnownVariables.of(key)
        .filter(it -> it.path().equals(key))
        .map(it -> "Did you mean %s?".formatted(it.name()))
        .orElseGet(() -> "Set '%s' in the configuration file instead.".formatted(key));
  }

  private static Optional<String> meant(String name) {
    return NearestKey.of(name, KnownVariables.byName().keySet(), TYPOS_MAX);
  }

  /** The key that was probably meant: the name matches its full path, or an unambiguous suffix. */
  private static Optional<String> key(String name) {
    var bare = name.substring(KnownVariables.PREFIX.length()).replaceAll("_+", "_");
    var wholes =
        Stream.concat(
            MisplacedKey.KEYS.stream(),
            KnownVariables.byName().values().stream().map(Variable::path));
    var ends = MisplacedKey.KEYS.stream().filter(it -> upper(it).endsWith("_" + bare)).toList();
    return wholes
        .filter(it -> upper(it).equals(bare))
        .findFirst()
        .or(() -> ends.size() == 1 ? Optional.of(ends.getFirst()) : Optional.empty())
        .or(() ->
            OPEN_SECTIONS.stream()
                .filter(it -> bare.startsWith(upper(it) + "_"))
                .map(it -> it + "." + lower(bare.substring(it.length() + 1)))
                .findFirst());
  }

  private static String upper(String path) {
    return path.toUpperCase(Locale.ROOT).replace('.', '_');
  }

  private static String lower(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
