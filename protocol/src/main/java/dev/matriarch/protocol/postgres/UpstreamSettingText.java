package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.Endpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Parses a {@code primary_conninfo} (PostgreSQL documentation, "Keyword/Value Connection Strings").
 * A URI or a list of hosts yields no endpoint.
 */
public final class UpstreamSettingText {
  private static final String DEFAULT_PORT = "5432";

  /** Each service of the agent's service file sets the application name that follows this. */
  private static final String SERVICE_PREFIX = "matriarch:";

  private final String text;
  private int at;

  private UpstreamSettingText(String text) {
    this.text = text;
  }

  /**
   * The values by keyword.
   *
   * @throws IllegalArgumentException if the text is malformed; the message may quote a part of it
   */
  public static Map<String, String> parse(String conninfo) {
    return new UpstreamSettingText(conninfo).values();
  }

  /** The name by which the standby is known to its upstream. */
  static Optional<String> applicationName(String conninfo) {
    return value(conninfo, "application_name").or(() -> nameOfService(conninfo));
  }

  /** The agent's connection service for this application name. */
  public static String service(String applicationName) {
    return SERVICE_PREFIX + applicationName;
  }

  static Optional<String> nameOfService(String conninfo) {
    return value(conninfo, "service")
        .filter(it -> it.startsWith(SERVICE_PREFIX))
        .map(it -> it.substring(SERVICE_PREFIX.length()));
  }

  private static Optional<String> value(String conninfo, String keyword) {
    try {
      return Optional.ofNullable(parse(conninfo).get(keyword));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  public static Optional<Endpoint> endpoint(String conninfo) {
    var all = endpoints(conninfo);
    return all.size() == 1 ? Optional.of(all.getFirst()) : Optional.empty();
  }

  /** A single port applies to all hosts. */
  static List<Endpoint> endpoints(String conninfo) {
    var hosts = value(conninfo, "host").orElse("").split(",", -1);
    var ports = value(conninfo, "port").orElse(DEFAULT_PORT).split(",", -1);
    try {
      return IntStream.range(0, hosts.length)
          .mapToObj(it ->
              new Endpoint(hosts[it], Integer.parseInt(ports[Math.min(it, ports.length - 1)])))
          .toList();
    } catch (IllegalArgumentException e) {
      return List.of();
    }
  }

  /** The options that secure the connection, without those that have libpq's default. */
  public static Map<String, String> tlsOptions(String conninfo) {
    var values = parse(conninfo);
    values
        .keySet()
        .removeIf(it ->
            !it.matches(
                "ssl(mode|cert|key|rootcert|crl|crldir|negotiation)|gssencmode|channel_binding"));
    values.values().removeIf(it -> it.equals("prefer") || it.equals("postgres"));
    return values;
  }

  /** If a keyword is repeated, the last value wins. */
  private Map<String, String> values() {
    var values = new HashMap<String, String>();
    skipSpace();
    while (!atEnd()) {
      var keyword = keyword();
      values.put(keyword, peek() == '\'' ? quoted() : bare());
      skipSpace();
    }
    return values;
  }

  private String keyword() {
    var from = at;
    while (peek() != '=' && !atSpace() && !atEnd()) {
      at++;
    }
    var keyword = text.substring(from, at);
    skipSpace();
    if (peek() != '=') {
      throw new IllegalArgumentException("no value for " + keyword);
    }
    at++;
    skipSpace();
    return keyword;
  }

  private String bare() {
    var value = new StringBuilder();
    while (!atEnd() && !atSpace()) {
      value.append(next());
    }
    return value.toString();
  }

  private String quoted() {
    var value = new StringBuilder();
    at++;
    while (peek() != '\'') {
      if (atEnd()) {
        throw new IllegalArgumentException("unterminated quoted string");
      }
      value.append(next());
    }
    at++;
    return value.toString();
  }

  /** Reads one character of a value; a backslash escapes the next character. */
  private char next() {
    if (peek() == '\\') {
      at++;
    }
    var character = peek();
    at++;
    return character;
  }

  private void skipSpace() {
    while (!atEnd() && atSpace()) {
      at++;
    }
  }

  /** As in libpq, only ASCII characters separate. */
  private boolean atSpace() {
    return " \t\n\013\f\r".indexOf(peek()) >= 0;
  }

  private char peek() {
    return atEnd() ? '\0' : text.charAt(at);
  }

  private boolean atEnd() {
    return at >= text.length();
  }
}
