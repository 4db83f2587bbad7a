package dev.matriarch.multijvm.sweep;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.archive.Backup;
import dev.matriarch.multijvm.archive.WalDirectory;
import dev.matriarch.multijvm.chaos.ClusterHealth;
import dev.matriarch.multijvm.chaos.VoterFile;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.PowerSupply;
import dev.matriarch.multijvm.fault.Wipes;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.store.EtcdServers;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Members with their own disks. Cases share them until one fails. */
final class SweptCluster implements AutoCloseable {
  private static final int ETCD_HOST = 4;

  /** Four times {@code max_wal_size}, which reaches back to any checkpoint that a rewind needs. */
  private static final int ARCHIVED_SEGMENTS = 32;

  private final String kind;
  private final TestCluster cluster;
  private final PowerSupply power;
  private final Optional<EtcdServers> etcd;
  private final Path archive;
  private final RepositoryState state;
  private final Optional<SweptRepository> repository;
  private final Map<JvmNode, Map<String, String>> tags = new HashMap<>();
  private final Set<JvmNode> throttled = new HashSet<>();
  private final Set<Procedure> performed = EnumSet.noneOf(Procedure.class);
  private Optional<RepositoryFault> fault = Optional.empty();
  private Mode mode;
  private boolean awaitsCatchUp;

  /** Creates the cluster for a case, without starting its agents. */
  SweptCluster(Case first, RepositoryState state, String pgBackRest) {
    this.state = state;
    kind = first.clusterKind();
    mode = first.mode();
    cluster =
        TestCluster.onVirtualNetwork(
            "sweep-" + ProcessHandle.current().pid(),
            first.members().all(),
            settings(first),
            first.members().witnesses());
    try {
      power = new PowerSupply(cluster);
      archive = cluster.directory("archive");
      repository =
          state == RepositoryState.NONE && !first.needsRepository()
              ? Optional.empty()
              : Optional.of(SweptRepository.of(cluster, pgBackRest));
      etcd =
          first.has(Condition.ETCD)
              ? Optional.of(
                  EtcdServers.start(List.of(ETCD_HOST), cluster.network()::join, cluster.folder()))
              : Optional.empty();
      etcd.ifPresent(it -> cluster.useEtcd(it.hosts()));
    } catch (RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  private static ClusterSettings settings(Case first) {
    var settings =
        first
            .members()
            .settings(first.mode())
            .with("suspicion", "2")
            .with("ttl", Long.toString(CaseRun.LEASE.toSeconds()))
            .with("primary_start_timeout", "0")
            .with("postgresql.parameters.log_checkpoints", "'on'")
            .with("postgresql.parameters.max_wal_size", "128MB");
    // PostgreSQL runs these commands in the data directory.
    return first.has(Condition.ARCHIVE)
        ? settings
            .with("postgresql.parameters.archive_mode", "'on'")
            .with(
                "postgresql.parameters.archive_command",
                "'cp %p ../../archive/%f.$$ && mv ../../archive/%f.$$ ../../archive/%f'")
            .with("postgresql.parameters.restore_command", "'cp ../../archive/%f %p 2>/dev/null'")
        : settings;
  }

  /** Returns the backup from which the case will be checked; empty if nothing is archived. */
  Optional<Backup> prepareArchive(Case plan) {
    if (plan.has(Condition.ARCHIVE)) {
      return Optional.of(new WalDirectory(cluster, archive).takeBackup(cluster.leader()));
    }
    repository.ifPresent(SweptRepository::awaitFirstBackup);
    var backup = repository.map(it -> it.takeBackup(cluster.leader()));
    if (state == RepositoryState.HANGING) {
      breakRepository(RepositoryFault.HANGING);
    }
    return backup;
  }

  void breakRepository(RepositoryFault wanted) {
    repository.orElseThrow().begin(wanted);
    fault = Optional.of(wanted);
  }

  boolean isRepositoryBroken() {
    return fault.isPresent();
  }

  void repairRepository() {
    fault.ifPresent(it -> repository.orElseThrow().end(it));
    fault = Optional.empty();
  }

  /** With a working repository, the dead member then needs it to return. */
  void outrun(JvmNode dead) {
    if (state == RepositoryState.WORKING) {
      SweptRepository.outrun(cluster.awaitPrimary(living(), TestCluster.TIMEOUT), dead);
    }
  }

  /** Whether a case can run on this cluster, which is whole. */
  boolean suits(Case plan) {
    var needsNewCluster =
        plan.procedure() == Procedure.ADOPTION
            || (plan.has(Condition.RAN_AS_PRIMARY) && cluster.timeline() > 1)
            // The next backup may not have finished.
            || (plan.procedure() == Procedure.DELTA && performed.contains(Procedure.CUTOVER))
            // Unarchived WAL of the replaced data stays, and so does its condition.
            || (plan.has(Condition.REPOSITORY) && performed.contains(Procedure.CUTOVER));
    // A replaced member's file has another layout, in which the tags cannot be edited.
    return kind.equals(plan.clusterKind())
        && !needsNewCluster
        && !performed.contains(Procedure.REPLACEMENT);
  }

  void hasPerformed(Procedure procedure) {
    performed.add(procedure);
  }

  TestCluster members() {
    return cluster;
  }

  PowerSupply power() {
    return power;
  }

  List<JvmNode> living() {
    return cluster.nodes().stream().filter(power::isOn).toList();
  }

  List<JvmNode> livingWithData() {
    return cluster.dataNodes().stream().filter(power::isOn).toList();
  }

  /** What the cluster lacks to be whole; empty if nothing. */
  Optional<String> missing() {
    return new ClusterHealth(cluster, mode).missing();
  }

  /** Sets the mode. A member that the case slows down gets the time to catch up. */
  void configure(Case plan) {
    var wanted = plan.mode();
    if (wanted != mode || plan.hasLaggingMember() != awaitsCatchUp) {
      awaitsCatchUp = plan.hasLaggingMember();
      var change =
          """
          {"synchronous_mode": "%s", "synchronous_mode_strict": %s, "synchronous_catchup_timeout": %s}\
          """
              .formatted(
                  wanted == Mode.ON ? "on" : "quorum",
                  wanted == Mode.STRICT,
                  awaitsCatchUp ? "60" : "null");
      var answer = cluster.leader().rest().patch("/config", change, TestCluster.TIMEOUT);
      if (!answer.ok()) {
        throw new IllegalStateException("could not set %s: %s".formatted(change, answer));
      }
      mode = wanted;
    }
  }

  /** Replaces a running member's tags, and waits until the leader knows them. */
  void setTags(JvmNode node, Map<String, String> wanted) {
    if (!wanted.equals(tags.getOrDefault(node, Map.of()))) {
      var before = publishedTags(node);
      tags.put(node, wanted);
      node.setTags(wanted);
      node.hangUp();
      Await.until(
          "the tags of " + node, TestCluster.TIMEOUT, () -> !publishedTags(node).equals(before));
    }
  }

  private List<JsonNode> publishedTags(JvmNode node) {
    return cluster.awaitPrimary().rest().json("/cluster").stream()
        .flatMap(it -> it.path("members").findParents("name").stream())
        .filter(it -> it.path("name").asText().equals(node.name()))
        .map(it -> it.path("tags"))
        .toList();
  }

  boolean mayBePromoted(JvmNode node) {
    return !tags.getOrDefault(node, Map.of()).containsKey("nofailover");
  }

  void throttle(JvmNode node, int megabits) {
    cluster.network().throttle(cluster.number(node), megabits);
    throttled.add(node);
  }

  void unthrottle() {
    throttled.forEach(it -> cluster.network().unthrottle(cluster.number(it)));
    throttled.clear();
  }

  /** Boots a host, whose link is then fast. The caller starts its agent. */
  void boot(JvmNode node) {
    power.restore(node);
    throttled.remove(node);
  }

  /** The recorded synchronous set, including the leader: that in etcd, or each living voter's. */
  List<Set<String>> synchronousSets() {
    return etcd.map(it -> it.json("/service/trial/sync").map(SweptCluster::names).stream())
        .orElseGet(() ->
            living().stream().flatMap(it -> VoterFile.of(it).stream()).map(VoterFile::synchronous))
        .toList();
  }

  private static Set<String> names(JsonNode sync) {
    return Stream.of("leader", "sync_standby")
        .flatMap(it -> Stream.of(sync.path(it).asText("").split(",", -1)))
        .filter(it -> !it.isEmpty())
        .collect(Collectors.toSet());
  }

  /** Frees disk space after a case, and returns the number of replaced data directories. */
  int tidy() {
    var segments =
        UncheckedFiles.list(archive).stream()
            .filter(it -> it.getFileName().toString().matches("[0-9A-F]{24}(\\.partial)?"));
    segments
        .sorted(Comparator.reverseOrder())
        .skip(ARCHIVED_SEGMENTS)
        .forEach(UncheckedFiles::delete);
    var replaced = cluster.nodes().stream().mapToInt(Wipes::tidy).sum();
    // The next power loss could otherwise bring them back.
    cluster
        .nodes()
        .forEach(it -> OsProcess.require(List.of("sync", "--file-system", it.folder().toString())));
    return replaced;
  }

  @Override
  public void close() {
    cluster.close();
    // Each case has its own copy.
    UncheckedFiles.delete(cluster.logs());
  }
}
