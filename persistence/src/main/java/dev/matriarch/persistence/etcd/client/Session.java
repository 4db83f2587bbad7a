package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.EtcdSettings;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Sends requests as the configured etcd user, and authenticates again when the token is rejected.
 */
final class Session {
  /** Passwords are slow to check on purpose. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(3);

  private final EtcdSettings settings;
  private final Gateway gateway;
  private final ReentrantLock loggingIn = new ReentrantLock();

  /** Absent before the login; an empty string if authentication is not enabled. */
  private volatile Optional<String> token = Optional.empty();

  Session(EtcdSettings settings, Gateway gateway) {
    this.settings = settings;
    this.gateway = gateway;
  }

  /** Never answers {@link EtcdResponse.LoginNeeded}. */
  EtcdResponse ask(URI member, String path, JsonNode request, Duration timeout) {
    var body = bytes(request);
    var first = askOnce(member, path, body, timeout);
    if (!(first instanceof EtcdResponse.LoginNeeded(var refusal))) {
      return first;
    }
    if (settings.login().isEmpty()) {
      return new EtcdResponse.Refused(
          "it requires authentication (%s). Set etcd3.username and etcd3.password."
              .formatted(refusal));
    }
    // The token may have expired, or authentication may just have been enabled.
    var second = askOnce(member, path, body, timeout);
    return second instanceof EtcdResponse.LoginNeeded(var still)
        ? new EtcdResponse.Refused(
            "%s. Grant the user '%s' a role with read and write access to all keys under %s"
                .formatted(still, settings.login().get().username(), settings.prefix()))
        : second;
  }

  private EtcdResponse askOnce(URI member, String path, byte[] request, Duration timeout) {
    var failure = logIn(member);
    if (failure.isPresent()) {
      return failure.get();
    }
    var used = token();
    var answer = gateway.ask(member, path, request, used, timeout);
    if (answer instanceof EtcdResponse.LoginNeeded) {
      forget(used);
    }
    return answer;
  }

  /** Authenticates if necessary, and returns the failure, if any. */
  Optional<EtcdResponse> logIn(URI member) {
    if (settings.login().isEmpty() || token.isPresent()) {
      return Optional.empty();
    }
    loggingIn.lock();
    try {
      if (token.isPresent()) {
        return Optional.empty();
      }
      var user = settings.login().get();
      var request =
          PlainJson.MAPPER
              .createObjectNode()
              .put("name", user.username())
              .put("password", user.password());
      return switch (gateway.ask(
          member, "/v3/auth/authenticate", bytes(request), "", LOGIN_TIMEOUT)) {
        case EtcdResponse.Done(var content) -> {
          token = Optional.of(content.path("token").asText(""));
          yield Optional.empty();
        }
        case EtcdResponse.NoUsers _ -> {
          token = Optional.of("");
          yield Optional.empty();
        }
        case EtcdResponse.LoginNeeded(var text) -> Optional.of(new EtcdResponse.Refused(text));
        // Only the login has failed; the request itself was not sent.
        case EtcdResponse.Unable(var text, _) -> Optional.of(new EtcdResponse.Unable(text, true));
        case EtcdResponse.LeaseGone it -> Optional.of(it);
        case EtcdResponse.Full it -> Optional.of(it);
        case EtcdResponse.Refused it -> Optional.of(it);
      };
    } finally {
      loggingIn.unlock();
    }
  }

  /** The current token, or an empty string. */
  String token() {
    return token.orElse("");
  }

  /** Discards a rejected token, unless another thread has already replaced it. */
  void forget(String refused) {
    loggingIn.lock();
    try {
      if (token().equals(refused)) {
        token = Optional.empty();
      }
    } finally {
      loggingIn.unlock();
    }
  }

  static byte[] bytes(JsonNode request) {
    try {
      return PlainJson.MAPPER.writeValueAsBytes(request);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a JSON tree could not be written", e);
    }
  }
}
