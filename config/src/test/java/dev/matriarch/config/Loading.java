package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsResult.Invalid;
import dev.matriarch.config.SettingsResult.Loaded;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Problem;
import java.nio.file.Path;
import java.util.List;

/** Loads configurations that a test expects to be valid or invalid. */
public final class Loading {
  private Loading() {}

  static AgentSettings good(String file) {
    return loaded(SettingsLoader.load(Path.of("src/test/resources/good", file))).settings();
  }

  public static Loaded loaded(SettingsResult result) {
    assertThat(result).isInstanceOf(Loaded.class);
    return (Loaded) result;
  }

  public static List<Problem> problems(String yaml) {
    var result = SettingsLoader.parse(yaml);
    assertThat(result).isInstanceOf(Invalid.class);
    return ((Invalid) result).problems();
  }
}
