package dev.matriarch.app.generate;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.postgres.UpstreamSettingText;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Connection parameters as in libpq: a connection string, with defaults from environment variables.
 */
public record Dsn(Map<String, String> words) {
  private static final Map<String, String> VARIABLES =
      Map.of(
          "host", "PGHOST",
          "port", "PGPORT",
          "user", "PGUSER",
          "password", "PGPASSWORD",
          "dbname", "PGDATABASE");

  /**
   * Parses {@code host=… port=…} or a URL.
   *
   * @throws CliFailure if it is neither; the message omits the text, which may contain a password
   */
  public static Dsn of(String text, Map<String, String> environment) {
    var words = new HashMap<String, String>();
    VARIABLES.forEach((word, variable) -> {
      var value = environment.getOrDefault(variable, "");
      if (!value.isEmpty()) {
        words.put(word, value);
      }
    });
    words.putAll(text.matches("postgres(ql)?://.*") ? ofUrl(text) : ofPairs(text));
    return new Dsn(Map.copyOf(words));
  }

  private static Map<String, String> ofPairs(String text) {
    try {
      var words = UpstreamSettingText.parse(text);
      if (!words.keySet().stream().allMatch(it -> it.matches("\\w+"))) {
        throw notOne();
      }
      return words;
    } catch (IllegalArgumentException _) {
      throw notOne();
    }
  }

  private static Map<String, String> ofUrl(String text) {
    try {
      var url = new URI(text);
      var words = new HashMap<String, String>();
      put(words, "host", Optional.ofNullable(url.getHost()).orElse(""));
      put(words, "port", url.getPort() < 0 ? "" : Integer.toString(url.getPort()));
      put(words, "dbname", Optional.ofNullable(url.getPath()).orElse("").replaceFirst("/", ""));
      var user = Optional.ofNullable(url.getRawUserInfo()).orElse("").split(":", 2);
      put(words, "user", decoded(user[0]));
      put(words, "password", user.length > 1 ? decoded(user[1]) : "");
      for (var pair : Optional.ofNullable(url.getRawQuery()).orElse("").split("&", -1)) {
        var both = pair.split("=", 2);
        put(words, both[0], both.length > 1 ? decoded(both[1]) : "");
      }
      return words;
    } catch (URISyntaxException e) {
      throw notOne();
    }
  }

  private static void put(Map<String, String> words, String word, String value) {
    if (!value.isEmpty()) {
      words.put(word, value.replaceAll("^\\[(.*)]$", "$1"));
    }
  }

  private static String decoded(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static CliFailure notOne() {
    return new CliFailure(
        "--dsn is not a valid connection string. Use the form 'host=/var/run/postgresql"
            + " port=5432 user=postgres'.");
  }

  public Optional<String> word(String name) {
    return Optional.ofNullable(words.get(name));
  }
}
