package dev.matriarch.app.client;

import java.util.Optional;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/**
 * How commands protect requests to an {@code http} address, whose port may also accept TLS.
 *
 * @param context empty if no CA is known: TLS is then used only where it is required
 * @param warnings prints a line for the user
 */
public record Encryption(
    Optional<SSLContext> context, ClearText clearText, Consumer<String> warnings) {
  static final Encryption NONE = new Encryption(Optional.empty(), ClearText.ALLOWED, _ -> {});

  /** What may be sent to an agent that offers no usable TLS. Only local files decide that. */
  public enum ClearText {
    /** {@code security.restapi_tls} is off, or there is no CA. */
    ALLOWED,
    /** This host or user cannot tell whether it is on. */
    WITH_WARNING,
    NEVER
  }
}
