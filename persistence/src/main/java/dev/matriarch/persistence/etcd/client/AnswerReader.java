package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/**
 * Parses responses. The format of errors differs between etcd versions, and a load balancer may
 * return anything. The codes are those of gRPC.
 */
final class AnswerReader {
  private static final int OK = 200;
  private static final int TEXT_MAX = 200;

  private static final int UNKNOWN = 2;
  private static final int NO_PERMISSION = 7;
  private static final int EXHAUSTED = 8;
  private static final int NOT_AUTHENTICATED = 16;

  private AnswerReader() {}

  /** Parses a complete response. */
  static EtcdResponse read(int status, byte[] body) {
    try {
      var content = PlainJson.MAPPER.readTree(body);
      if (status == OK && content.isContainerNode() && !content.has("error")) {
        return new EtcdResponse.Done(content.has("result") ? content.path("result") : content);
      }
      if (content.isObject()) {
        return error(content);
      }
    } catch (IOException e) {
      // Plain text from a proxy, or from etcd's own HTTP server.
    }
    return new EtcdResponse.Unable(
        foreign(status, new String(body, StandardCharsets.UTF_8)), false);
  }

  /** Parses an error. Within a stream, it is nested in an object. */
  static EtcdResponse error(JsonNode answer) {
    var error = answer.path("error").isObject() ? answer.path("error") : answer;
    var code = error.path("code").asInt(error.path("grpc_code").asInt(UNKNOWN));
    var text = error.path("message").asText(error.path("error").asText(error.toString()));
    var lower = text.toLowerCase(Locale.ROOT);
    if (lower.contains("lease not found")) {
      return new EtcdResponse.LeaseGone();
    }
    if (lower.contains("space exceeded")) {
      return new EtcdResponse.Full();
    }
    if (lower.contains("authentication is not enabled")) {
      return new EtcdResponse.NoUsers();
    }
    if (lower.contains("revision of auth store is old") || lower.contains("user name is empty")) {
      return new EtcdResponse.LoginNeeded(text);
    }
    return advice(lower)
        .<EtcdResponse>map(EtcdResponse.Refused::new)
        .orElseGet(() ->
            switch (code) {
              case NOT_AUTHENTICATED, NO_PERMISSION -> new EtcdResponse.LoginNeeded(text);
              case EXHAUSTED -> new EtcdResponse.Unable("it returned '%s'".formatted(text), true);
              // For example, the member has no leader, has timed out or is shutting down.
              default -> new EtcdResponse.Unable("it returned '%s'".formatted(text), false);
            });
  }

  private static Optional<String> advice(String text) {
    if (text.contains("commonname of client")) {
      return Optional.of(
          "the certificate in etcd3.cert has a common name (CN), which etcd rejects when"
              + " authentication is enabled. Use a certificate without a CN, and set etcd3.username"
              + " and etcd3.password.");
    }
    if (text.contains("authentication failed")) {
      return Optional.of("authentication failed. Correct etcd3.username and etcd3.password.");
    }
    return Optional.empty();
  }

  private static String foreign(int status, String text) {
    if (text.contains("HTTP request to an HTTPS server")) {
      return "it requires TLS. Set etcd3.protocol to https.";
    }
    if (status == 404) {
      return "it has no JSON gateway (404). Use the client port of etcd 3.4 or later. If etcd 3.4"
          + " is started with --config-file, set 'enable-grpc-gateway: true' in that file.";
    }
    var line = text.strip().lines().findFirst().orElse("nothing");
    return "status %d, '%s'"
        .formatted(status, line.length() > TEXT_MAX ? line.substring(0, TEXT_MAX) : line);
  }
}
