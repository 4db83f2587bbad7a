package dev.matriarch.protocol.gate;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncGuarantee;
import dev.matriarch.protocol.sync.SyncSetting;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether an operation that could lose a commit is allowed. The node machine's other rules
 * decide what is useful, and should never propose what the gate refuses. A refusal is thus a bug,
 * either there or here.
 *
 * <p>For example, b is elected for timeline 8 with WAL up to 7/500, and its disk then loses the WAL
 * after 7/400. If a faulty rule proposes {@code Promote(8)}, b holds the lease, nothing else is
 * running, and 8 is the record's timeline. But {@link GateRule#REQUIRED_WAL} refuses: timeline 8
 * would win every later election without the commits from 400 to 500.
 *
 * <p>Or the record says that each commit is on two of {a, b}, and a rule proposes {@code ANY 1 (b,
 * c)} for the primary a. {@link GateRule#SETTING} refuses: c alone could confirm a commit, and b
 * could then be elected without it. The record has to name c first.
 *
 * @param rules all of them, except in tests
 */
public record SafetyGate(Set<GateRule> rules) {
  public static final SafetyGate COMPLETE = new SafetyGate(Set.of(GateRule.values()));

  /** Begins the log line of every refusal. */
  public static final String REFUSED = "a safety check refused the ";

  /** The first rule that {@code intent} would break; empty if it is allowed. */
  public Optional<GateRule> refusal(Intent intent, GateFacts facts) {
    return Arrays.stream(GateRule.values())
        .filter(it -> rules.contains(it) && !holds(it, intent, facts))
        .findFirst();
  }

  private static boolean holds(GateRule rule, Intent intent, GateFacts facts) {
    return switch (rule) {
      case EXCLUSIVE -> isExclusive(intent, facts.data());
      case LEASE -> hasLease(intent, facts.lease());
      case TIMELINE -> !(intent instanceof Intent.Lead lead) || continuesTimeline(lead, facts);
      case REQUIRED_WAL -> !(intent instanceof Intent.Promote) || hasRequiredWal(facts.data());
      case REPLACEMENT -> !(intent instanceof Intent.Replace replace) || mayReplace(replace, facts);
      case SETTING -> !(intent instanceof Intent.ApplySetting(var it)) || coversRecord(it, facts);
      case PROOF -> !(intent instanceof Intent.ApplySetting(var it)) || namesOnlyProven(it, facts);
      case SET -> !(intent instanceof Intent.RecordSet(var set)) || coversCommits(set, facts);
    };
  }

  /** The facts describe the data only while nothing else changes it, or relies on it. */
  private static boolean isExclusive(Intent intent, GateFacts.Data data) {
    return switch (intent) {
      case Intent.SwapData _, Intent.SwitchToUpgrade _ -> !data.busy();
      case Intent.Lead _, Intent.Replace _ -> !data.busy() && !data.reserved();
      case Intent.Synchronize _ -> true;
    };
  }

  /** A start passes the deadline to a new guardian; a running standby's must have it already. */
  private static boolean hasLease(Intent intent, GateFacts.Lease lease) {
    var mayWrite = lease.held() && !lease.releasing() && !lease.fenced();
    return switch (intent) {
      case Intent.Promote _ -> mayWrite && lease.guarded();
      case Intent.StartPrimary _, Intent.Bootstrap _ -> mayWrite;
      case Intent.Synchronize _ -> lease.held();
      case Intent.Replace _ -> true;
    };
  }

  /** A timeline is created once, from the cluster's data, and only its primary writes to it. */
  private static boolean continuesTimeline(Intent.Lead intent, GateFacts facts) {
    var instance = facts.data().instance();
    var isOurs = !facts.isForeign() && !facts.data().superseded();
    return switch (intent) {
      case Intent.Promote(var timeline) ->
          isOurs
              && timeline == facts.timeline()
              && instance instanceof Instance.Standby standby
              && standby.position().timeline() < timeline;
      case Intent.StartPrimary(var timeline) ->
          isOurs
              && timeline == facts.timeline()
              && instance instanceof Instance.Stopped stopped
              && stopped.history() != Instance.Shutdown.STANDBY
              && stopped.timeline() == timeline;
      case Intent.Bootstrap() ->
          instance instanceof Instance.Empty
              && facts.record().flatMap(ClusterRecord::systemIdentifier).isEmpty();
    };
  }

  private static boolean hasRequiredWal(GateFacts.Data data) {
    return data.requiredWal().isEmpty()
        || !(data.instance() instanceof Instance.Standby standby)
        || standby.position().compareTo(data.requiredWal().get()) >= 0;
  }

  /** Data gives way only to data that has every commit, or to the operator's choice in a pause. */
  private static boolean mayReplace(Intent.Replace intent, GateFacts facts) {
    var instance = facts.data().instance();
    return switch (intent) {
      case Intent.Rewind(var source) ->
          instance instanceof Instance.Stopped && mayCopy(source, facts);
      case Intent.Clone(var source) -> instance.isDown() && mayCopy(source, facts);
      case Intent.CloneFromBackup() -> instance instanceof Instance.Empty;
      case Intent.SwapData() ->
          instance.isDown() && facts.record().map(ClusterRecord::isPaused).orElse(false);
      case Intent.SwitchToUpgrade() -> instance.isDown() && facts.data().upgradeChosen();
    };
  }

  /** A demoted cluster has a synchronous set until its last commits are safe. */
  private static boolean mayCopy(NodeId source, GateFacts facts) {
    if (facts.isForeign() || facts.lease().fenced()) {
      return false;
    }
    return facts.data().readyLeader().equals(Optional.of(source))
        || (facts.data().sourceCluster().equals(Optional.of(source)) && facts.syncSet().isEmpty());
  }

  /**
   * The next leader may adopt the record's set, or the one that has been proposed. Strict mode
   * requires a standby even if neither set has one.
   */
  private static boolean coversRecord(SyncSetting setting, GateFacts facts) {
    var commits = facts.commits();
    if (commits.requested().isEmpty()) {
      return false;
    }
    if (isUnchanged(setting, facts)) {
      return true;
    }
    if (commits.strict() && setting instanceof SyncSetting.Unset) {
      return false;
    }
    var proposed = commits.proposed().flatMap(Intent.RecordSet::set);
    return setting.guarantees(facts.self(), facts.syncSet())
        && setting.guarantees(facts.self(), proposed);
  }

  /** PostgreSQL believes any position that a named standby reports. Timeline 1 has no fork. */
  private static boolean namesOnlyProven(SyncSetting setting, GateFacts facts) {
    return facts.timeline() == 1
        || isUnchanged(setting, facts)
        || setting.waitsFor().stream()
            .flatMap(it -> it.members().stream())
            .allMatch(
                it -> it.node().equals(facts.self()) || facts.commits().proven().contains(it));
  }

  /** A restarted agent applies the setting that it finds again, to learn when it is in effect. */
  private static boolean isUnchanged(SyncSetting setting, GateFacts facts) {
    return facts.commits().requested().equals(Optional.of(setting));
  }

  /** The new set must have enough copies of all future commits, and of all earlier ones. */
  private static boolean coversCommits(Optional<SyncSet> set, GateFacts facts) {
    var commits = facts.commits();
    if (set.isEmpty()) {
      return commits.mayEnd();
    }
    if (commits.keepsStandby() && set.get().copies() == 1) {
      return false;
    }
    if (commits.proposed().isPresent()
        || commits.requested().isEmpty()
        || commits.inUse().isEmpty()) {
      return false;
    }
    var coversFuture =
        commits.requested().get().guarantees(facts.self(), set)
            && commits.inUse().stream().allMatch(it -> it.guarantees(facts.self(), set));
    var coversEarlier =
        SyncGuarantee.holds(facts.self(), facts.syncSet(), set) || commits.replicated().equals(set);
    return coversFuture && coversEarlier;
  }
}
