package dev.matriarch.app.simulate;

import dev.matriarch.simulator.Walk;
import dev.matriarch.simulator.etcd.mutation.StoreRule;
import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.Situation;
import dev.matriarch.simulator.mark.StoreMark;
import dev.matriarch.simulator.mark.WalkReport;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.Rulebook;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** What kind of cluster is walked, and which of its rules is switched off. */
sealed interface Simulated {
  WalkReport walk(long seed, Optional<Consumer<String>> story);

  /** Whether a walk that ended so has noticed that the rule is off; with all rules on, any has. */
  boolean isNoticedBy(WalkReport.Kind kind);

  /** What walks must come to. */
  List<Situation> situations();

  List<Feature> features();

  /**
   * A rule that can be switched off.
   *
   * @param sentence what holds as long as it is on
   * @param isRare whether walks hardly ever need it
   * @param without the same cluster without it
   */
  record Rule(String name, String sentence, boolean isRare, Simulated without) {}

  static Simulated of(boolean store) {
    return store ? new Stored(Optional.empty()) : new Electing(Mutation.NONE);
  }

  static List<Rule> rules(boolean store) {
    return store
        ? Arrays.stream(StoreRule.values())
            .map(it -> new Rule(it.text(), it.sentence(), it.isRare(), new Stored(Optional.of(it))))
            .toList()
        : Rulebook.all().stream()
            .map(it -> new Rule(it.name(), it.sentence(), it.isRare(), new Electing(it.off())))
            .toList();
  }

  /** Its agents elect the leader. */
  record Electing(Mutation off) implements Simulated {
    @Override
    public WalkReport walk(long seed, Optional<Consumer<String>> story) {
      return Walk.report(seed, off, story);
    }

    @Override
    public boolean isNoticedBy(WalkReport.Kind kind) {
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

  /** A store such as etcd keeps its lease. */
  record Stored(Optional<StoreRule> off) implements Simulated {
    @Override
    public WalkReport walk(long seed, Optional<Consumer<String>> story) {
      return Walk.withEtcd(seed, off, story);
    }

    @Override
    public boolean isNoticedBy(WalkReport.Kind kind) {
      return off.isEmpty() || kind == WalkReport.Kind.VIOLATION;
    }

    @Override
    public List<Situation> situations() {
      return List.of(StoreMark.values());
    }

    @Override
    public List<Feature> features() {
      return Feature.withEtcd();
    }
  }
}
