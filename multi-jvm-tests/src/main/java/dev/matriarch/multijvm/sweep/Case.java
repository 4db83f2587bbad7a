package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.Mode;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One power cut, and its circumstances.
 *
 * @param fillMb how much of the current WAL segment is written before the procedure
 */
record Case(
    String name,
    Procedure procedure,
    Step step,
    Role victim,
    Mode mode,
    Load load,
    int fillMb,
    Set<Condition> conditions) {
  Case {
    conditions = Set.copyOf(conditions);
  }

  Case without(Condition condition) {
    var others = conditions.stream().filter(it -> it != condition).collect(Collectors.toSet());
    return new Case(name, procedure, step, victim, mode, load, fillMb, others);
  }

  boolean has(Condition condition) {
    return conditions.contains(condition);
  }

  /** Cases with the same value can share a cluster. */
  String clusterKind() {
    return (has(Condition.ETCD) ? "etcd" : "built-in") + (has(Condition.ARCHIVE) ? "-archive" : "");
  }

  String stepName() {
    return procedure.option() + "/" + step.option();
  }

  String circumstances() {
    return Stream.concat(
            Stream.of(mode.option(), load.option(), fillMb + " MB"),
            conditions.stream().sorted().map(Condition::option))
        .collect(Collectors.joining(", "));
  }
}
