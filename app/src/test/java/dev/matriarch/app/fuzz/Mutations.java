package dev.matriarch.app.fuzz;

import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/** Derives inputs from samples: other values in the same structure, or damaged text. */
final class Mutations {
  /** Matches a JSON or YAML scalar. */
  private static final Pattern SCALAR =
      Pattern.compile("\"[^\"\\n]*\"|'[^'\\n]*'|[\\w./*-]+(?::\\d+)?");

  private static final List<String> VALUES =
      List.of(
          "null",
          "true",
          "0",
          "-1",
          "0.5",
          "1e999",
          "2147483648",
          "9223372036854775807",
          "-9223372036854775808",
          "9".repeat(30),
          "[]",
          "{}",
          "[null]",
          "[[1]]",
          "{\"\": null}",
          "\"\"",
          "\" \"",
          "\"\\u0000\"",
          "\"\\ud800\"",
          "\"a\\nb\"",
          "\"%s\"",
          "\"[::1\"",
          "\":\"",
          "\"-.\"",
          "\"[:]\"",
          "\"a:99999\"",
          "\"/\"",
          "\"'\"",
          "\"1e18d\"",
          "\"+999999999-12-31T23:59Z\"",
          "*a",
          "&a [1]",
          "!!int \"\"",
          "!!float \"\"",
          "<<",
          "[".repeat(990) + "]".repeat(990),
          "{\"a\":".repeat(990) + "1" + "}".repeat(990),
          "\"" + "a.".repeat(5000) + "a\"",
          "\"" + "1".repeat(20_000) + "!\"");

  private final Random random;

  Mutations(long seed) {
    random = new Random(seed);
  }

  String of(List<String> samples) {
    var text = any(samples);
    for (var changes = 1 + random.nextInt(2); changes > 0; changes--) {
      text = random.nextInt(5) > 0 ? replaced(text) : damaged(text);
    }
    return text;
  }

  private String replaced(String text) {
    var scalars = SCALAR.matcher(text).results().toList();
    if (scalars.isEmpty()) {
      return any(VALUES);
    }
    var scalar = any(scalars);
    var value = random.nextInt(5) > 0 ? any(VALUES) : any(scalars).group();
    return text.substring(0, scalar.start()) + value + text.substring(scalar.end());
  }

  private String damaged(String text) {
    var from = random.nextInt(text.length() + 1);
    var to = Math.min(text.length(), from + random.nextInt(20));
    return text.substring(0, from) + (char) random.nextInt(128) + text.substring(to);
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }
}
