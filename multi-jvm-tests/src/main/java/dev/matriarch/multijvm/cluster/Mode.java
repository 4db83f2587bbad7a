package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Choice;
import dev.matriarch.testkit.ClusterView;
import java.util.List;

/**
 * The {@code synchronous_mode} of a cluster, which determines what an acknowledgment guarantees.
 */
public enum Mode implements Choice {
  /** A failover may lose the latest acknowledged writes. */
  OFF,
  ON,
  QUORUM,
  /** {@link #QUORUM} with {@code synchronous_mode_strict}. */
  STRICT;

  public ClusterSettings in(ClusterSettings settings) {
    return switch (this) {
      case OFF -> settings.with("synchronous_mode", "false");
      case ON -> settings.with("synchronous_mode", "true");
      case QUORUM -> settings.with("synchronous_mode", "quorum");
      case STRICT -> QUORUM.in(settings).with("synchronous_mode_strict", "true");
    };
  }

  public boolean isSynchronous() {
    return this != OFF;
  }

  /** The members that have the role of a synchronous standby in this mode. */
  public List<String> standbys(ClusterView view) {
    var role = this == ON ? "sync_standby" : "quorum_standby";
    return view.members().stream()
        .filter(it -> isSynchronous() && it.role().equals(role))
        .map(ClusterView.Member::name)
        .toList();
  }
}
