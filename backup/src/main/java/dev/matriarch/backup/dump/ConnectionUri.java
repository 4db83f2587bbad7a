package dev.matriarch.backup.dump;

import dev.matriarch.protocol.model.Endpoint;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A libpq connection URI. It is one line of ASCII whatever the database is called, so it survives
 * terminals and a JVM without a UTF-8 locale.
 *
 * @param servers the encoded hosts and ports
 */
public record ConnectionUri(String servers, String user, Map<String, String> options) {
  /** Reaches whichever of the servers is the primary at the time. */
  public static ConnectionUri toPrimaryAmong(
      List<Endpoint> servers, String user, Map<String, String> options) {
    var all = new TreeMap<>(options);
    all.put("connect_timeout", "5");
    all.put("target_session_attrs", "read-write");
    return new ConnectionUri(
        servers.stream().map(Endpoint::format).collect(Collectors.joining(",")), user, all);
  }

  public static ConnectionUri toSocket(
      Path directory, int port, String user, Map<String, String> options) {
    return new ConnectionUri(encoded(directory.toString()) + ":" + port, user, options);
  }

  /** For {@code --dbname}, beside options that name the server. */
  public static String ofDatabase(String name) {
    return name.matches("\\w[\\w-]*") ? name : "postgresql:///" + encoded(name);
  }

  String of(String database) {
    var query =
        new TreeMap<>(options)
            .entrySet().stream()
                .map(it -> it.getKey() + "=" + encoded(it.getValue()).replace("%2F", "/"))
                .collect(Collectors.joining("&"));
    return "postgresql://%s@%s/%s?%s".formatted(encoded(user), servers, encoded(database), query);
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
