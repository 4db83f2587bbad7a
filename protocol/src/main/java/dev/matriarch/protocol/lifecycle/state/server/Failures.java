package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Failed operations, for operators.
 *
 * @param last why PostgreSQL is not in the intended state, if the last attempt failed
 * @param problems failures that may leave the server running, and are shown even then
 * @param refusal the last operation that the gate has refused
 */
public record Failures(
    Optional<String> last, Map<Operation, String> problems, Optional<Refusal> refusal) {
  public static final Failures NONE = new Failures(Optional.empty(), Map.of(), Optional.empty());

  /** Finds the errors in the output of PostgreSQL's programs. */
  private static final Pattern ERROR = Pattern.compile("\\b(error|FATAL|PANIC): ");

  public record Refusal(String text, Duration shownUntil) {}

  public Failures with(Refusal next) {
    return new Failures(last, problems, Optional.of(next));
  }

  public Failures failed(Operation operation, String why) {
    var errors = why.lines().filter(ERROR.asPredicate()).toList();
    var text = String.join(" | ", errors.isEmpty() ? why.strip().lines().toList() : errors);
    var all = new HashMap<>(problems);
    description(operation).ifPresent(it -> all.put(operation, it + ": " + text));
    return new Failures(
        operation
            .state()
            .map(_ -> operation.noun() + " failed: " + DisplayText.shortened(text))
            .or(() -> last),
        Map.copyOf(all),
        refusal);
  }

  public Stream<Condition> conditions() {
    return problems.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(
            it -> ConditionCode.OPERATION_FAILED.of(it.getValue()).withSubject(it.getKey().name()));
  }

  public Failures succeeded(Operation operation) {
    var rest =
        new Failures(last.filter(_ -> operation.state().isEmpty()), problems, refusal)
            .without(
                it -> it == operation || (it == Operation.CONFIGURE && operation.writesSettings()));
    return operation.makesPrimary() ? rest.roleReached() : rest;
  }

  /** Once the server has its role, only a failed reload still matters. */
  public Failures roleReached() {
    return without(it -> it != Operation.CONFIGURE);
  }

  private Failures without(Predicate<Operation> resolved) {
    if (problems.isEmpty()) {
      return this;
    }
    var all = new HashMap<>(problems);
    return all.keySet().removeIf(resolved) ? new Failures(last, Map.copyOf(all), refusal) : this;
  }

  /** Empty if {@link #last} or the failover rehearsal reports the failure. */
  private static Optional<String> description(Operation operation) {
    return switch (operation) {
      case PROMOTE -> Optional.of("could not promote PostgreSQL");
      case FOLLOW -> Optional.of("could not follow the leader");
      case CONFIGURE -> Optional.of("could not apply the configuration");
      case CRASH_RECOVERY -> Optional.of("could not complete crash recovery");
      case COMPARE_WAL -> Optional.of("could not compare its WAL with the leader's");
      case TAKE_INCARNATION -> Optional.of("could not write to the data directory");
      case INITDB,
          CUSTOM_BOOTSTRAP,
          CLONE,
          START_PRIMARY,
          START_STANDBY,
          STOP,
          REWIND,
          FENCE,
          FETCH ->
          Optional.empty();
    };
  }
}
