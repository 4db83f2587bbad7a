package dev.matriarch.config.section;

import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.config.yaml.CommandWords;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.callback.Hook;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the keys that name callbacks and other user scripts. */
public final class ScriptKeys {
  static final String WORDS =
      "Specify a command with balanced quotes, such as '/usr/local/bin/script arg'.";

  private ScriptKeys() {}

  public static ScriptSettings read(Section root) {
    var callbacks = new EnumMap<Hook, List<String>>(Hook.class);
    var postgresql = root.sectionOrEmpty("postgresql");
    var section = postgresql.sectionOrEmpty("callbacks");
    for (var hook : Hook.values()) {
      if (section.mentions(hook.text())) {
        words(section, hook.text()).ifPresent(it -> callbacks.put(hook, it));
      }
    }
    section.finish(Map.of());
    var bootstrap = root.sectionOrEmpty("bootstrap");
    var older = words(bootstrap, "post_init");
    var defined = ReplicaMethodKeys.defined(postgresql);
    return new ScriptSettings(
        callbacks,
        words(postgresql, "pre_promote"),
        words(postgresql, "before_stop"),
        words(bootstrap, "post_bootstrap").or(() -> older),
        ReplicaMethodKeys.read(defined, postgresql),
        defined,
        onEvent(root.sectionOrEmpty("events")));
  }

  private static ScriptSettings.OnEvent onEvent(Section section) {
    var script =
        new ScriptSettings.OnEvent(
            words(section, "command"),
            section.duration(
                "timeout", ScriptSettings.OnEvent.NONE.timeout(), Duration.ofSeconds(1)));
    section.finish(Map.of());
    return script;
  }

  static Optional<List<String>> words(Section section, String key) {
    var text = section.text(key).filter(it -> !it.isBlank());
    var words = text.flatMap(CommandWords::of);
    if (text.isPresent() && words.isEmpty()) {
      section.problem(key, WORDS);
    }
    return words;
  }

  /** The scalar values of a section as {@code --key=value} arguments for a script. */
  static List<String> arguments(Section section, Set<String> except) {
    return section.keys().stream()
        .filter(key -> !except.contains(key))
        .flatMap(key -> section.textAt(key).map(it -> "--%s=%s".formatted(key, it)).stream())
        .toList();
  }
}
