package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.util.List;

/**
 * The members of a procedure.
 *
 * @param primary the primary when it begins
 * @param subject the member that is promoted, rejoins or is cloned
 */
record Cast(JvmNode primary, JvmNode subject, JvmNode standby) {
  List<JvmNode> in(Role role) {
    return switch (role) {
      case OLD_PRIMARY, PRIMARY -> List.of(primary);
      case NEW_PRIMARY, JOINER -> List.of(subject);
      case STANDBY -> List.of(standby);
      case ALL -> List.of(primary, subject, standby);
    };
  }

  /** The roles after the standby has won the election instead. */
  Cast swapped() {
    return new Cast(primary, standby, subject);
  }
}
