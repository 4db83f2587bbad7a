package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.util.Collections;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Checks that the agent's Pekko settings are in effect. Between two {@code reference.conf} files,
 * the arbitrary class path order decides.
 */
class PekkoSettingsTest {
  @Test
  void everyConfiguredPekkoSettingIsInEffect() {
    var inForce = ConfigFactory.load();
    var asked = new TreeMap<String, Object>();
    ConfigFactory.parseResources("application.conf")
        .resolve()
        .entrySet()
        .forEach(it -> asked.put(it.getKey(), it.getValue().unwrapped()));
    assertThat(asked).containsKey("pekko.remote.artery.advanced.compression.actor-refs.max");
    assertThat(asked)
        .allSatisfy(
            (key, value) -> assertThat(inForce.getValue(key).unwrapped()).as(key).isEqualTo(value));
  }

  @Test
  void noJarOfOursCountsOnItsPlaceOnTheClassPath() throws IOException {
    var ours =
        Collections.list(getClass().getClassLoader().getResources("reference.conf")).stream()
            .filter(it -> it.getPath().matches(".*/(matriarch-[^/]*jar!|target/classes)/.*"))
            .map(ConfigFactory::parseURL)
            .toList();
    assertThat(ours)
        .isNotEmpty()
        .map(Config::root)
        .allSatisfy(it -> assertThat(it.keySet()).containsExactly("matriarch"));
  }
}
