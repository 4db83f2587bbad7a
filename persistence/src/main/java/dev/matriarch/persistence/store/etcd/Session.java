package dev.matriarch.persistence.store.etcd;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.settings.EtcdSettings;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/** Asks as a user of etcd, if there is one, and logs in whenever etcd has forgotten who that is. */
final class Session {
  /** Passwords are slow to check on purpose. */
  private static final Duration LOGIN_PATIENCE = Duration.ofSeconds(3);

  private final EtcdSettings settings;
  private final Gateway gateway;
  private final ReentrantLock loggingIn = new ReentrantLock();

  /** Absent: not logged in. An empty one: etcd has no users. */
  private volatile Optional<String> token = Optional.empty();

  Session(EtcdSettings settings, Gateway gateway) {
    this.settings = settings;
    this.gateway = gateway;
  }

  /** Never answers {@link Answer.LoginNeeded}. */
  Answer ask(URI member, String path, JsonNode question, Duration patience) {
    var body = bytes(question);
    var first = askOnce(member, path, body, patience);
    if (!(first instanceof Answer.LoginNeeded(var refusal))) {
      return first;
    }
    if (settings.login().isEmpty()) {
      return new Answer.Refused(
          "it requires authentication (%s). Set etcd3.username and etcd3.password."
              .formatted(refusal));
    }
    // It may have forgotten the token, or have users only since.
    var second = askOnce(member, path, body, patience);
    return second instanceof Answer.LoginNeeded(var still)
        ? new Answer.Refused(
            "%s. Grant the user '%s' a role with read and write access to all keys under %s"
                .formatted(still, settings.login().get().username(), settings.prefix()))
        : second;
  }

  private Answer askOnce(URI member, String path, byte[] question, Duration patience) {
    var failure = logIn(member);
    if (failure.isPresent()) {
      return failure.get();
    }
    var used = token();
    var answer = gateway.ask(member, path, question, used, patience);
    if (answer instanceof Answer.LoginNeeded) {
      forget(used);
    }
    return answer;
  }

  /** Logs in if that is needed; returns why it cannot. */
  Optional<Answer> logIn(URI member) {
    if (settings.login().isEmpty() || token.isPresent()) {
      return Optional.empty();
    }
    loggingIn.lock();
    try {
      if (token.isPresent()) {
        return Optional.empty();
      }
      var user = settings.login().get();
      var question =
          AnswerReader.JSON
              .createObjectNode()
              .put("name", user.username())
              .put("password", user.password());
      return switch (gateway.ask(
          member, "/v3/auth/authenticate", bytes(question), "", LOGIN_PATIENCE)) {
        case Answer.Done(var content) -> {
          token = Optional.of(content.path("token").asText(""));
          yield Optional.empty();
        }
        case Answer.NoUsers _ -> {
          token = Optional.of("");
          yield Optional.empty();
        }
        case Answer.LoginNeeded(var text) -> Optional.of(new Answer.Refused(text));
        // Nothing has been asked yet but who this is.
        case Answer.Unable(var text, _) -> Optional.of(new Answer.Unable(text, true));
        case Answer.LeaseGone it -> Optional.of(it);
        case Answer.Full it -> Optional.of(it);
        case Answer.Refused it -> Optional.of(it);
      };
    } finally {
      loggingIn.unlock();
    }
  }

  /** As {@link Gateway} wants it. */
  String token() {
    return token.orElse("");
  }

  /** Another thread may have a newer one already. */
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

  static byte[] bytes(JsonNode question) {
    try {
      return AnswerReader.JSON.writeValueAsBytes(question);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a JSON tree could not be written", e);
    }
  }
}
