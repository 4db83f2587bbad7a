package dev.matriarch.actors.upkeep;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncStep;
import org.slf4j.event.Level;

/** The log messages about synchronous replication. */
final class SyncText {
  static final String ALONE =
      "no synchronous standby is available; commits are acknowledged without replication";

  private SyncText() {}

  /**
   * The summary for operators.
   *
   * @param setting the setting in effect
   * @param step the next step; if that is a wait, its reason is added
   */
  static String state(SyncSetting setting, NodeId leader, SyncMode mode, SyncStep step) {
    var who =
        switch (setting) {
          case SyncSetting.Unset _ ->
              mode == SyncMode.OFF ? "replication is asynchronous: synchronous_mode is off" : ALONE;
          case SyncSetting.Held _ ->
              "no synchronous standby is available; commits are blocked until one connects";
          case SyncSetting.Members(var set, _) -> "synchronous standbys: " + members(set, leader);
        };
    return step instanceof SyncStep.Wait(var because) ? "%s (%s)".formatted(who, because) : who;
  }

  /** Lost redundancy is a warning. */
  static Level level(SyncSetting setting, SyncMode mode) {
    return switch (setting) {
      case SyncSetting.Unset _ -> mode == SyncMode.OFF ? Level.INFO : Level.WARN;
      case SyncSetting.Held _ -> Level.WARN;
      case SyncSetting.Members _ -> Level.INFO;
    };
  }

  private static String members(SyncSet set, NodeId leader) {
    var others =
        set.members().stream()
            .map(it -> it.node())
            .filter(it -> !it.equals(leader))
            .map(NodeId::value)
            .sorted()
            .toList();
    var count = set.copies() - 1;
    return count == others.size()
        ? String.join(", ", others)
        : "any %d of %s".formatted(count, String.join(", ", others));
  }

  /** The description of a step, for debugging. */
  static String step(SyncStep step, NodeId leader) {
    return switch (step) {
      case SyncStep.Nothing(var because) -> because;
      case SyncStep.Wait(var because) -> because;
      case SyncStep.ProposeRecord(var set, var because) ->
          "recording %s: %s"
              .formatted(
                  set.map(it -> "%d copies on %s".formatted(it.copies(), it.members()))
                      .orElse("asynchronous"),
                  because);
      case SyncStep.SetPostgres(var setting, var because) ->
          "setting synchronous_standby_names to '%s': %s"
              .formatted(StandbyNames.of(setting, leader).format(), because);
      case SyncStep.Abandon(var setting, var because) ->
          "reverting synchronous_standby_names to '%s': %s"
              .formatted(StandbyNames.of(setting, leader).format(), because);
    };
  }
}
