package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.Set;

/** Checks whether a cluster has fully recovered. */
public final class ClusterHealth {
  private final TestCluster cluster;
  private final Mode mode;

  public ClusterHealth(TestCluster cluster, Mode mode) {
    this.cluster = cluster;
    this.mode = mode;
  }

  /** Whether commits can continue after the loss of any one database member. */
  boolean canMissOne() {
    return Members.of(cluster).canMissOne(mode);
  }

  Mode mode() {
    return mode;
  }

  /**
   * Whether a voter has recorded that this member commits alone, so that no other can succeed it.
   */
  boolean dependsOn(String node) {
    return cluster.nodes().stream()
        .filter(it -> !it.name().equals(node))
        .flatMap(it -> VoterFile.of(it).stream())
        .anyMatch(it -> it.synchronous().equals(Set.of(node)));
  }

  /** The first health condition that is not met; empty if the cluster has fully recovered. */
  public Optional<String> missing() {
    var nodes = cluster.nodes();
    var members = Members.of(cluster);
    var dead = nodes.stream().filter(it -> !it.isAgentAlive()).findFirst();
    if (dead.isPresent()) {
      return Optional.of("the agent of %s has ended".formatted(dead.get()));
    }
    if (!cluster.isHealthy(nodes)) {
      return Optional.of(
          cluster.isJoined(nodes)
              ? "all nodes agree that all stream from one leader"
              : "all agents are in one Pekko cluster");
    }
    var inForce =
        cluster
            .primary(nodes)
            .flatMap(TestCluster::view)
            .filter(it -> mode.standbys(it).size() == members.synchronousStandbys(mode))
            .isPresent();
    if (!inForce) {
      return Optional.of("commits wait for all standbys that they should wait for");
    }
    return missingConnection().or(this::missingVote);
  }

  /** Checks that all members accept connections, which streaming does not imply. */
  private Optional<String> missingConnection() {
    return cluster.dataNodes().stream()
        .filter(it -> it.tryQuery("SELECT 1").isEmpty())
        .findFirst()
        .map("%s takes connections"::formatted);
  }

  /** Not part of {@link #missing}, because older releases have no commit guard. */
  Optional<String> missingCommitGuard() {
    return cluster.dataNodes().stream()
        .filter(it -> !it.tryQuery("SHOW matriarch.commit_guard").equals(Optional.of("on")))
        .findFirst()
        .map("%s has loaded the commit guard"::formatted);
  }

  private Optional<String> missingVote() {
    if (cluster.usesEtcd()) {
      return Optional.empty();
    }
    var files = new LinkedHashMap<JvmNode, VoterFile>();
    for (var node : cluster.nodes()) {
      var file = VoterFile.of(node);
      if (file.isEmpty()) {
        return Optional.of("%s has a vote".formatted(node));
      }
      if (file.get().fenced()) {
        return Optional.of("%s is not fenced any more".formatted(node));
      }
      files.put(node, file.get());
    }
    for (var file : files.values()) {
      for (var voter : files.entrySet()) {
        if (!file.counts(voter.getKey().name(), voter.getValue().store())) {
          return Optional.of("the vote of %s counts".formatted(voter.getKey()));
        }
      }
    }
    return Optional.empty();
  }
}
