package dev.matriarch.app.generate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.app.client.CliFailure;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Text from a server's configuration files. PostgreSQL takes their bytes as they are, in whatever
 * encoding, and the agents write UTF-8. So only valid UTF-8 can be carried over unchanged.
 */
final class ServerText {
  private ServerText() {}

  /** An SQL expression for the bytes of a text, which the connection would otherwise convert. */
  static String asHex(String expression) {
    return "encode(replace(%s, chr(92), repeat(chr(92), 2))::bytea, 'hex')".formatted(expression);
  }

  /** One character for each byte. */
  static String bytes(String hex) {
    return new String(HexFormat.of().parseHex(hex), ISO_8859_1);
  }

  static Optional<String> utf8(String bytes) {
    try {
      return Optional.of(UTF_8.newDecoder().decode(ISO_8859_1.encode(bytes)).toString());
    } catch (CharacterCodingException _) {
      return Optional.empty();
    }
  }

  /**
   * @param place the line or parameter, for the error message
   */
  static String require(String bytes, String place) {
    return utf8(bytes)
        .orElseThrow(() ->
            new CliFailure(
                "could not carry over %s, because it is not valid UTF-8. Rewrite it in ASCII or UTF-8, and reload PostgreSQL."
                    .formatted(place)));
  }
}
