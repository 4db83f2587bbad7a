package dev.matriarch.multijvm.bench.result;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.testkit.ClusterView;
import java.util.Locale;

/** The {@code synchronous_mode}. */
public enum Mode {
  QUORUM("quorum", "quorum_standby"),
  ON("true", "sync_standby"),
  OFF("false", "");

  private final String yaml;
  private final String role;

  Mode(String yaml, String role) {
    this.yaml = yaml;
    this.role = role;
  }

  /** As it is written on the command line. */
  public String option() {
    return name().toLowerCase(Locale.ROOT);
  }

  public ClusterSettings in(ClusterSettings settings) {
    return settings.with("synchronous_mode", yaml);
  }

  public boolean isSynchronous() {
    return this != OFF;
  }

  /** Whether commits wait for somebody. */
  public boolean isInForce(ClusterView view) {
    return !isSynchronous() || view.members().stream().anyMatch(this::isSynchronous);
  }

  public boolean isSynchronous(ClusterView.Member member) {
    return member.role().equals(role);
  }
}
