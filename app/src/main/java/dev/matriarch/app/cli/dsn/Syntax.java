package dev.matriarch.app.cli.dsn;

import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.model.Endpoint;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes settings in the drivers' notations, so that each value arrives unchanged. */
final class Syntax {
  private Syntax() {}

  /** The servers and the login under libpq's keywords. */
  static Settings keywords(List<Endpoint> servers, Login login) {
    return Settings.of("host", hosts(servers))
        .with("port", ports(servers))
        .with("dbname", login.database())
        .with("user", login.user());
  }

  static String hosts(List<Endpoint> servers) {
    return joined(servers, Endpoint::host);
  }

  static String ports(List<Endpoint> servers) {
    return joined(servers, it -> Integer.toString(it.port()));
  }

  /** libpq's {@code keyword=value} string. */
  static String conninfo(Settings settings) {
    return settings.joined(
        " ", (name, value) -> name + "=" + (name.equals("host") ? value : quoted("" + value)));
  }

  private static String quoted(String value) {
    return value.matches("[\\w.,/-]+") ? value : "'" + value.replaceAll("['\\\\]", "\\\\$0") + "'";
  }

  /** One line of JSON. Without booleans and {@link Settings.Null}, it is also valid Python. */
  static String json(Settings settings) {
    return "{" + settings.joined(", ", (name, value) -> json(name) + ": " + json(value)) + "}";
  }

  private static String json(Object value) {
    return switch (value) {
      case Settings nested -> json(nested);
      case Settings.Null _ -> "null";
      case Integer number -> number.toString();
      default -> new TextNode(value.toString()).toString();
    };
  }

  /** libpq's URL. */
  static String url(List<Endpoint> servers, Login login, Settings query) {
    return url("postgresql", servers, login, login.database().map(Syntax::encoded), query);
  }

  /**
   * For parsers that damage some names in the path: SQLAlchemy before 2.1 does not decode it, and
   * pgx drops leading slashes. SQLAlchemy also takes only one server before the path.
   */
  static String cautiousUrl(String scheme, List<Endpoint> servers, Login login, Settings query) {
    var isList = servers.size() > 1;
    var path = login.database().filter(it -> it.equals(encoded(it)));
    var moved =
        Settings.of("host", hosts(servers))
            .with("port", ports(servers))
            .onlyIf(isList)
            .with(Settings.NONE.with("dbname", login.database()).onlyIf(path.isEmpty()));
    return url(scheme, isList ? List.of() : servers, login, path, moved.with(query));
  }

  /** node-postgres reads the database only from the path, and decodes no reserved character. */
  static String nodeUrl(List<Endpoint> servers, Login login, Settings query) {
    var path = login.database().map(it -> encoded(it, ";/:@&=+$,"));
    if (login.database().filter(it -> it.matches("(?s).*[?#].*|(.*/)?\\.\\.?(/.*)?")).isPresent()) {
      throw new CliFailure(
          "node-postgres cannot read this database name from a URL. Omit --dbname, and set"
              + " PGDATABASE in the application's environment.");
    }
    return url("postgresql", servers, login, path, query);
  }

  static String jdbcUrl(List<Endpoint> servers, Login login, Settings query) {
    return "jdbc:postgresql://%s/%s%s"
        .formatted(
            joined(servers, Endpoint::format),
            URLEncoder.encode(login.database().orElse(""), StandardCharsets.UTF_8),
            query(Settings.NONE.with("user", login.user()).with(query)));
  }

  private static String url(
      String scheme, List<Endpoint> servers, Login login, Optional<String> path, Settings query) {
    return "%s://%s%s%s%s"
        .formatted(
            scheme,
            login.user().map(it -> encoded(it) + "@").orElse(""),
            joined(servers, Endpoint::format),
            path.map("/"::concat).orElse(servers.isEmpty() ? "/" : ""),
            query(query));
  }

  private static String query(Settings settings) {
    var text = settings.joined("&", (name, value) -> name + "=" + encoded("" + value, "/,"));
    return text.isEmpty() ? "" : "?" + text;
  }

  private static String encoded(String value) {
    return encoded(value, "");
  }

  /** Percent-encodes all but the unreserved characters of RFC 3986 and those that are kept. */
  private static String encoded(String value, String kept) {
    var text = new StringBuilder();
    for (var octet : value.getBytes(StandardCharsets.UTF_8)) {
      var isPlain =
          octet > 0 && (Character.isLetterOrDigit(octet) || ("-._~" + kept).indexOf(octet) >= 0);
      text.append(isPlain ? Character.toString(octet) : "%%%02X".formatted(octet));
    }
    return text.toString();
  }

  private static String joined(List<Endpoint> servers, Function<Endpoint, String> part) {
    return servers.stream().map(part).collect(Collectors.joining(","));
  }
}
