package dev.matriarch.protocol.operator.request;

import java.util.Optional;

/**
 * Changes the dynamic configuration.
 *
 * @param replaces whether {@code json} replaces the whole configuration; otherwise it is merged,
 *     and {@code null} removes a key (RFC 7396)
 * @param json a JSON object
 * @param expected if present, the change applies only to the configuration with this {@code
 *     SettingsVersion}
 */
public record SettingsRequest(boolean replaces, String json, Optional<String> expected)
    implements OperatorRequest {}
