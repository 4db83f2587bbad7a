package dev.matriarch.app.generate;

import dev.matriarch.config.SettingsLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adapts the sample configuration, which has all keys, to this host. */
public final class SampleConfiguration {
  private SampleConfiguration() {}

  public static String text(ThisHost host) {
    var sample = swapped(swapped(sample(), "node1", host.name()), "10.0.0.1", host.address());
    if (host.address().contains(":")) {
      sample =
          sample.replaceAll("(%s):(\\d+)".formatted(Pattern.quote(host.address())), "'[$1]:$2'");
    }
    return """
    # Generated for %s at %s. Change the passwords, and the names and addresses of the other members.
    #
    """
            .formatted(host.name(), host.address())
        + sample.replace("10.0.0.0/24", host.network());
  }

  /** Swaps two words, so that names stay unique if the sample already contains the new one. */
  private static String swapped(String text, String old, String next) {
    return text.replaceAll("\\b%s\\b".formatted(Pattern.quote(next)), "\0")
        .replaceAll("\\b%s\\b".formatted(Pattern.quote(old)), Matcher.quoteReplacement(next))
        .replace("\0", old);
  }

  private static String sample() {
    try (var stream = SettingsLoader.class.getResourceAsStream("sample.yml")) {
      return new String(Objects.requireNonNull(stream).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
