package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import java.util.stream.Stream;

/**
 * The members of a procedure.
 *
 * @param primary the primary when it begins
 * @param subject the member that is promoted, rejoins or is cloned
 */
record Cast(JvmNode primary, JvmNode subject, List<JvmNode> others) {
  static Cast of(TestCluster cluster, JvmNode primary, JvmNode subject) {
    return new Cast(
        primary,
        subject,
        cluster.others(primary).stream().filter(it -> !it.equals(subject)).toList());
  }

  List<JvmNode> in(Role role) {
    return switch (role) {
      case OLD_PRIMARY, PRIMARY -> List.of(primary);
      case NEW_PRIMARY, JOINER -> List.of(subject);
      case STANDBY -> others.stream().filter(it -> !it.isWitness()).limit(1).toList();
      case WITNESS -> others.stream().filter(JvmNode::isWitness).toList();
      case ALL -> Stream.concat(Stream.of(primary, subject), others.stream()).toList();
    };
  }

  /** Two members and a witness have none. */
  JvmNode standby() {
    return in(Role.STANDBY).getFirst();
  }

  /** The roles after one of the others has won the election instead. */
  Cast wonBy(JvmNode winner) {
    return new Cast(
        primary, winner, others.stream().map(it -> it.equals(winner) ? subject : it).toList());
  }
}
