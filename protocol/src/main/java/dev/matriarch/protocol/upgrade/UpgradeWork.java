package dev.matriarch.protocol.upgrade;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.PreparedUpgrade;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;

/** The work that only an upgrade has. {@code next} gives the steps after a success. */
public sealed interface UpgradeWork {
  /** Its result is in the step {@code CHECKED} or {@code FAILED}. */
  record Check(Function<UpgradeState, UpgradeSteps> next) implements UpgradeWork {}

  /** Do all that is possible while the primary runs, on all members. */
  record Prepare(UpgradeSteps next) implements UpgradeWork {}

  /** Begin the outage, and wait for the stop. If the node machine ends the outage, abort. */
  record StopPrimary(UpgradeSteps next) implements UpgradeWork {}

  /** Run pg_upgrade, while the standbys replay the shutdown checkpoint. */
  record Convert(List<NodeId> standbys, Function<Converted, UpgradeSteps> next)
      implements UpgradeWork {}

  /** Its result says why standbys could not link their data. */
  record Link(
      List<NodeId> standbys,
      PreparedUpgrade upgrade,
      List<String> notes,
      Function<SortedMap<NodeId, String>, UpgradeSteps> next)
      implements UpgradeWork {}

  /** Pass the converted data to the node machine, which proposes it. */
  record Announce(PreparedUpgrade upgrade, UpgradeSteps next) implements UpgradeWork {}

  /** Wait until the node machine has adopted or discarded the converted data. */
  record AwaitSwitch(UpgradeSteps next) implements UpgradeWork {}

  /** Its result is the name of the leader's step, if it answers. */
  record AskLeader(NodeId leader, Function<Optional<String>, UpgradeSteps> next)
      implements UpgradeWork {}

  /** Upgrade pgBackRest's stanza, and start a backup. Its result is notes for the operator. */
  record StartBackup(Function<List<String>, UpgradeSteps> next) implements UpgradeWork {}

  record ReadTables(NodeId standby, UpgradeSteps next) implements UpgradeWork {}

  record Analyze(UpgradeSteps next) implements UpgradeWork {}

  /** Delete this member's temporary files. */
  record CleanUp(UpgradeSteps next) implements UpgradeWork {}

  /** End the outage, and delete the temporary files of all members. */
  record Cancel(String reason, UpgradeSteps next) implements UpgradeWork {}

  /**
   * The result of pg_upgrade.
   *
   * @param checkpoint the shutdown checkpoint of the old data
   * @param behind why standbys have not replayed it
   */
  record Converted(
      String systemIdentifier,
      int timeline,
      Position checkpoint,
      List<String> notes,
      SortedMap<NodeId, String> behind) {}
}
