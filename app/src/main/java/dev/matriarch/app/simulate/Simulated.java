package dev.matriarch.app.simulate;

import dev.matriarch.simulator.SimulationRun;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mark.Situation;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.Rulebook;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The kind of cluster to simulate, and the rule that is disabled, if any. */
sealed interface Simulated {
  RunReport walk(long seed, Optional<Consumer<String>> story);

  /**
   * Whether this kind of failure counts as detecting the disabled rule. With all rules enabled,
   * every failure counts.
   */
  boolean isNoticedBy(RunReport.Kind kind);

  /** The situations that the runs are expected to cover. */
  List<Situation> situations();

  List<Feature> features();

  /**
   * A rule that can be disabled.
   *
   * @param sentence what the rule guarantees
   * @param isRare whether runs rarely exercise it
   * @param without the cluster with this rule disabled
   */
  record Rule(String name, String sentence, boolean isRare, Simulated without) {}

  static Simulated of(boolean store) {
    return store ? new WithEtcd(Optional.empty()) : new WithElection(Mutation.NONE);
  }

  static List<Rule> rules(boolean store) {
    return store
        ? Arrays.stream(EtcdRule.values())
            .map(it ->
                new Rule(it.text(), it.sentence(), it.isRare(), new WithEtcd(Optional.of(it))))
            .toList()
        : Rulebook.all().stream()
            .map(it -> new Rule(it.name(), it.sentence(), it.isRare(), new WithElection(it.off())))
            .toList();
  }

  /** A cluster with the built-in election. */
  record WithElection(Mutation off) implements Simulated {
    @Override
    public RunReport walk(long seed, Optional<Consumer<String>> story) {
      return SimulationRun.report(seed, off, story);
    }

    @Override
    public boolean isNoticedBy(RunReport.Kind kind) {
      return off.isNoticedBy(kind);
    }

    @Override
    public List<Situation> situations() {
      return List.of(Mark.values());
    }

    @Override
    public List<Feature> features() {
      return Feature.withElection();
    }
  }

  /** A cluster whose leader lease is in etcd. */
  record WithEtcd(Optional<EtcdRule> off) implements Simulated {
    @Override
    public RunReport walk(long seed, Optional<Consumer<String>> story) {
      return SimulationRun.withEtcd(seed, off, story);
    }

    @Override
    public boolean isNoticedBy(RunReport.Kind kind) {
      return off.isEmpty() || off.get().isNoticedBy(kind);
    }

    @Override
    public List<Situation> situations() {
      return List.of(EtcdMark.values());
    }

    @Override
    public List<Feature> features() {
      return Feature.withEtcd();
    }
  }
}
