package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * The current configuration of the REST API.
 *
 * @param tls built from the configured certificate files; absent for plain HTTP
 */
public record RestPort(RestApiSettings settings, Optional<SSLContext> tls) {}
