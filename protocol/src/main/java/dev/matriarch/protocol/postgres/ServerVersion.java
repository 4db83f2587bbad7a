package dev.matriarch.protocol.postgres;

import java.util.Optional;
import java.util.regex.Pattern;

/** The version of a server as a number, which PostgreSQL gives as 170002 for 17.2. */
public final class ServerVersion {
  private static final Pattern WRITTEN = Pattern.compile("(\\d{1,2})(?:\\.(\\d{1,3}))?");
  private static final int TEN = 100_000;

  private ServerVersion() {}

  /** Parses a version such as 17 or 17.2; empty if the text is not valid. */
  public static Optional<Integer> parse(String text) {
    var parts = WRITTEN.matcher(text.strip());
    if (!parts.matches()) {
      return Optional.empty();
    }
    var minor = Optional.ofNullable(parts.group(2)).map(Integer::parseInt).orElse(0);
    return Optional.of(Integer.parseInt(parts.group(1)) * 10_000 + minor);
  }

  /** 150018 is 15.18, 90624 is 9.6.24. */
  public static String text(int version) {
    return version >= TEN
        ? version / 10_000 + "." + version % 10_000
        : version / 10_000 + "." + version / 100 % 100 + "." + version % 100;
  }
}
