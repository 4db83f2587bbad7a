package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.RestartRequest.Role;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.postgres.ServerVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/** The body of {@code POST /restart}, with Patroni's keys. */
sealed interface RestartBody {
  enum Field implements BodyField {
    SCHEDULE,
    ROLE,
    POSTGRES_VERSION,
    TIMEOUT,
    RESTART_PENDING
  }

  record Wrong(int status, String why) implements RestartBody {}

  record Read(OperatorRequest request) implements RestartBody {}

  static RestartBody read(JsonNode json, Instant now) {
    var later = Optional.<String>empty();
    var role = Optional.<Role>empty();
    var olderThan = Optional.<Integer>empty();
    var timeout = Optional.<Duration>empty();
    for (var field : Stream.of(Field.values()).filter(it -> it.isIn(json)).toList()) {
      var value = field.in(json).asText();
      switch (field) {
        case SCHEDULE -> {
          switch (ScheduledTime.parse(value, now)) {
            case ScheduledTime.Now() -> {}
            case ScheduledTime.Later(var at) -> later = Optional.of(at);
            case ScheduledTime.Invalid(var lacksZone, var why) -> {
              return new Wrong(lacksZone ? 400 : 422, why);
            }
          }
        }
        case ROLE -> {
          role = role(value);
          if (role.isEmpty()) {
            return new Wrong(400, "role must be primary, standby_leader or replica");
          }
        }
        case POSTGRES_VERSION -> {
          olderThan = ServerVersion.parse(value);
          if (olderThan.isEmpty()) {
            return new Wrong(400, "postgres_version must be a version number, such as 17 or 17.2");
          }
        }
        case TIMEOUT -> {
          timeout = Quantity.duration(value).filter(Duration::isPositive);
          if (timeout.isEmpty()) {
            return new Wrong(400, "timeout must be a positive duration, such as 30 or 2min");
          }
        }
        case RESTART_PENDING -> {} // only its presence matters
      }
    }
    var conditions = new Conditions(role, olderThan, Field.RESTART_PENDING.isIn(json));
    var request = new RestartRequest(conditions, timeout);
    return new Read(
        later
            .<OperatorRequest>map(
                at -> new RestartSchedule(Optional.of(new ScheduledRestart(at, request))))
            .orElse(request));
  }

  private static Optional<Role> role(String text) {
    return switch (text) {
      case "primary", "master", "leader" -> Optional.of(Role.PRIMARY);
      case "standby_leader" -> Optional.of(Role.STANDBY_LEADER);
      case "replica" -> Optional.of(Role.REPLICA);
      default -> Optional.empty();
    };
  }
}
