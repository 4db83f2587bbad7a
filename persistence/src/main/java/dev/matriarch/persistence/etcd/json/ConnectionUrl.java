package dev.matriarch.persistence.etcd.json;

import dev.matriarch.protocol.model.Endpoint;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/** A member's {@code conn_url}, such as {@code postgres://10.0.0.1:5432/postgres}. */
final class ConnectionUrl {
  private static final int PORT = 5432;

  /** Skips the user and password, which very old Patroni versions include. */
  private static final Pattern URL =
      Pattern.compile(
          "postgres(?:ql)?://(?:[^/?]*@)?(\\[[^]]+]|[^:/?]+)(?::(\\d{1,5}))?(?:[/?].*)?");

  private ConnectionUrl() {}

  static String of(Endpoint postgres) {
    return "postgres://%s/postgres".formatted(postgres.format());
  }

  static Optional<Endpoint> read(String url) {
    var parts = URL.matcher(url.strip());
    if (!parts.matches()) {
      return Optional.empty();
    }
    var port = Optional.ofNullable(parts.group(2)).map(Integer::parseInt).orElse(PORT);
    return endpoint(parts.group(1).replaceAll("[\\[\\]]", ""), port);
  }

  static Optional<Endpoint> endpoint(String host, int port) {
    return host.isBlank() || port < 1 || port > 65_535
        ? Optional.empty()
        : Optional.of(new Endpoint(host, port));
  }

  /** The REST API URL, which the first versions of Patroni appended as {@code application_name}. */
  static Optional<String> apiUrl(String url) {
    return Arrays.stream(url.substring(url.indexOf('?') + 1).split("&"))
        .filter(it -> it.startsWith("application_name="))
        .map(it -> it.substring(it.indexOf('=') + 1))
        .map(ConnectionUrl::decoded)
        .findFirst();
  }

  private static String decoded(String text) {
    try {
      return URLDecoder.decode(text, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return text;
    }
  }
}
