package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.http.exchange.Answer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * HTTP basic authentication for change requests.
 *
 * @param login the required credentials; empty to allow all requests
 */
record BasicAuth(Optional<Login> login) {
  static final int UNAUTHORIZED = 401;
  static final String CHALLENGE = "Basic realm=\"Patroni\"";

  private static final String SCHEME = "basic ";

  /**
   * The response that rejects a request; empty if it is allowed.
   *
   * @param header the value of {@code Authorization}
   */
  Optional<Answer> denied(Optional<String> header) {
    if (login.isEmpty()) {
      return Optional.empty();
    }
    if (header.isEmpty()) {
      return Optional.of(Answer.text(UNAUTHORIZED, "no auth header received"));
    }
    return isRight(header.get(), login.get())
        ? Optional.empty()
        : Optional.of(Answer.text(UNAUTHORIZED, "not authenticated"));
  }

  /** The Authorization header for this login. */
  static String header(Login login) {
    var shown = "%s:%s".formatted(login.username(), login.password());
    return "Basic " + Base64.getEncoder().encodeToString(shown.getBytes(StandardCharsets.UTF_8));
  }

  /** Compares the credentials in constant time. */
  private static boolean isRight(String header, Login login) {
    if (!header.toLowerCase(Locale.ROOT).startsWith(SCHEME)) {
      return false;
    }
    try {
      var shown = Base64.getDecoder().decode(header.substring(SCHEME.length()).strip());
      return Stream.concat(Stream.of(login.password()), login.alsoAccepted().stream())
          .map(it -> (login.username() + ":" + it).getBytes(StandardCharsets.UTF_8))
          .anyMatch(right -> MessageDigest.isEqual(shown, right));
    } catch (IllegalArgumentException noBase64) {
      return false;
    }
  }
}
