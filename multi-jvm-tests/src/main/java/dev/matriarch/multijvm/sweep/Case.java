package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Members;
import dev.matriarch.multijvm.cluster.Mode;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One power cut, and its circumstances.
 *
 * @param fillMb how much of the current WAL segment is written before the procedure
 * @param limitation allows the cluster to have no primary until the dead host returns
 */
@RecordBuilder
record Case(
    String name,
    Procedure procedure,
    Step step,
    Role victim,
    Mode mode,
    Load load,
    int fillMb,
    Set<Condition> conditions,
    Optional<Limitation> limitation)
    implements CaseBuilder.With {
  Case {
    conditions = Set.copyOf(conditions);
  }

  Case(
      String name,
      Procedure procedure,
      Step step,
      Role victim,
      Mode mode,
      Load load,
      int fillMb,
      Set<Condition> conditions) {
    this(name, procedure, step, victim, mode, load, fillMb, conditions, Optional.empty());
  }

  Case limitedBy(Limitation stated) {
    return withLimitation(Optional.of(stated));
  }

  Case without(Condition condition) {
    var others = conditions.stream().filter(it -> it != condition).collect(Collectors.toSet());
    return withConditions(others);
  }

  boolean has(Condition condition) {
    return conditions.contains(condition);
  }

  /** Cases with the same value can share a cluster. */
  String clusterKind() {
    return (has(Condition.ETCD) ? "etcd" : "built-in")
        + (has(Condition.ARCHIVE) ? "-archive" : "")
        + (needsRepository() ? "-backup" : "")
        + (has(Condition.FIVE_MEMBERS) ? "-five" : "")
        + (has(Condition.WITNESS) ? "-witness" : "");
  }

  boolean needsRepository() {
    return procedure.needsBackup() || has(Condition.REPOSITORY);
  }

  Optional<RepositoryFault> repositoryFault() {
    if (has(Condition.REPOSITORY_FAILING)) {
      return Optional.of(RepositoryFault.FAILING);
    }
    if (has(Condition.REPOSITORY_FULL)) {
      return Optional.of(RepositoryFault.FULL);
    }
    return has(Condition.REPOSITORY_SLOW) ? Optional.of(RepositoryFault.SLOW) : Optional.empty();
  }

  Members members() {
    return new Members(has(Condition.FIVE_MEMBERS) ? 5 : 3, has(Condition.WITNESS) ? 1 : 0);
  }

  boolean hasLaggingMember() {
    return has(Condition.LAGGING_STANDBY) || has(Condition.LAGGING_CANDIDATE);
  }

  /** Whether all standbys have the same WAL, and only the leader fails until the election ends. */
  boolean isSettledFailover() {
    return procedure == Procedure.FAILOVER
        && load == Load.IDLE
        && !hasLaggingMember()
        && !has(Condition.SLOW_REPLAY)
        && !has(Condition.COPIED_STANDBY)
        && (victim == Role.OLD_PRIMARY || step.compareTo(Step.ELECTED) >= 0);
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
