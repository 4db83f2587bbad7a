package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.http.exchange.TlsOffer;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * The current configuration of the REST API.
 *
 * @param tls for {@code restapi.certfile}, with which the port accepts only TLS
 * @param cluster with {@code cluster.tls}, the port otherwise accepts TLS beside plain HTTP
 * @param requiresTls {@code security.restapi_tls}
 */
public record RestPort(
    RestApiSettings settings,
    Optional<SSLContext> tls,
    Optional<ClusterCertificates> cluster,
    boolean requiresTls) {
  public RestPort(RestApiSettings settings, Optional<SSLContext> tls) {
    this(settings, tls, Optional.empty(), false);
  }

  TlsOffer offer() {
    if (requiresTls) {
      return TlsOffer.REQUIRED;
    }
    return tls.isPresent() || cluster.isPresent() ? TlsOffer.AVAILABLE : TlsOffer.NONE;
  }
}
