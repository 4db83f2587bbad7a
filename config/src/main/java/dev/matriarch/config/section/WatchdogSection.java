package dev.matriarch.config.section;

import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.config.settings.WatchdogSettings.Mode;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Section;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/** Reads {@code watchdog}. */
public final class WatchdogSection {
  private static final Path DEVICE = Path.of("/dev/watchdog");

  /**
   * Negative means half of {@code ttl}. Patroni's default of five seconds would use up the shorter
   * default {@code ttl}.
   */
  private static final Duration SAFETY_MARGIN = Duration.ofSeconds(-1);

  private WatchdogSection() {}

  public static WatchdogSettings read(Section root, Findings findings) {
    var section = root.sectionOrEmpty("watchdog");
    var mode =
        switch (section.text("mode").orElse("automatic").toLowerCase(Locale.ROOT)) {
          case "automatic" -> Mode.AUTOMATIC;
          case "required" -> Mode.REQUIRED;
          case "off", "false", "no" -> Mode.OFF;
          default -> {
            section.problem("mode", "Specify off, automatic or required.");
            yield Mode.OFF;
          }
        };
    var settings =
        new WatchdogSettings(
            mode,
            section.path("device").orElse(DEVICE),
            section.duration("safety_margin", SAFETY_MARGIN, SAFETY_MARGIN),
            isTesting(section));
    section.finish(Map.of());
    return settings;
  }

  private static boolean isTesting(Section section) {
    return switch (section.text("driver").orElse("default").toLowerCase(Locale.ROOT)) {
      case "default" -> false;
      case "testing" -> true;
      default -> {
        section.problem(
            "driver", "Omit the key to use the Linux watchdog device, or specify testing.");
        yield false;
      }
    };
  }
}
