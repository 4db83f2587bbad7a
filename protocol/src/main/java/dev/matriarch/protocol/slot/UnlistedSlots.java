package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Which logical slots the cluster keeps although they have no {@code failover} option and are not
 * listed in {@code slots}: those that a consumer uses. They are copied like listed slots, but never
 * created.
 *
 * @param used the slots that any member has seen in {@linkplain SlotUse use}
 * @param besidePatroni Patroni drops the slots that are not listed
 */
public record UnlistedSlots(SlotSettings settings, Set<String> used, boolean besidePatroni) {
  /** A subscription's slot for the initial copy of one table, which begins again without it. */
  private static final Pattern TABLE_SYNC = Pattern.compile("pg_\\d+_sync_\\d+_\\d+");

  /**
   * By the reports of the reachable members.
   *
   * @param own what this member has seen since its last report
   */
  public static UnlistedSlots of(
      SlotSettings settings, Collection<MemberStatus> members, Set<String> own) {
    var used = new TreeSet<>(own);
    members.forEach(it -> it.slots().flatMap(SlotReport::used).ifPresent(used::addAll));
    return new UnlistedSlots(
        settings, used, !members.stream().allMatch(MemberStatus::runsMatriarch));
  }

  /** Whether these rules decide about the slot. */
  boolean covers(ReplicationSlot slot) {
    return !slot.isPhysical()
        && !slot.hasFailover()
        && !settings.logical().containsKey(slot.name());
  }

  /** Whether a copy of the primary's slot may stay. It outlasts a long absence of the consumer. */
  boolean mayKeep(ReplicationSlot slot) {
    return covers(slot)
        && !slot.temporary()
        && !slot.isSynced()
        && !settings.ignores(slot)
        && !TABLE_SYNC.matcher(slot.name()).matches();
  }

  /** Whether the primary's slot is worth a restart of a standby, and a refused switchover. */
  public boolean wants(ReplicationSlot slot) {
    return whyNotWanted(slot).isEmpty();
  }

  Optional<String> whyNotWanted(ReplicationSlot slot) {
    if (TABLE_SYNC.matcher(slot.name()).matches()) {
      return Optional.of("it only serves the initial copy of a table");
    }
    if (!mayKeep(slot) || besidePatroni) {
      return Optional.of("it has no failover option and is not listed in slots");
    }
    return Optional.of("no consumer has used it recently, and it is not listed in slots")
        .filter(_ -> !used.contains(slot.name()));
  }
}
