package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Chooses a format that every member can restore.
 *
 * @param versions the pgBackRest of each reachable member with PostgreSQL; empty if not reported
 */
public record FormatRules(SortedMap<NodeId, Optional<PgBackRestVersion>> versions) {
  /**
   * Earlier versions have block increments too. But there, a backup without bundling on top of
   * them, such as one taken by hand, succeeds and cannot be restored.
   */
  private static final PgBackRestVersion SAFE_BLOCKS = new PgBackRestVersion(54, 2);

  public static FormatRules of(Collection<MemberStatus> members) {
    var versions = new TreeMap<NodeId, Optional<PgBackRestVersion>>();
    members.stream()
        .filter(it -> it.postgres().isPresent())
        .forEach(it ->
            versions.put(it.node(), it.duties().pgBackRest().flatMap(PgBackRestVersion::parse)));
    return new FormatRules(versions);
  }

  public FormatRules with(NodeId member, Optional<PgBackRestVersion> version) {
    var all = new TreeMap<>(versions);
    all.put(member, version);
    return new FormatRules(all);
  }

  /**
   * The format of the next backup. A repository that began without bundles stays so.
   *
   * @param fullBackups the formats of those in the repository
   */
  public BackupFormat next(List<BackupFormat> fullBackups) {
    var isPlain =
        !fullBackups.isEmpty() && fullBackups.stream().allMatch(BackupFormat.PLAIN::equals);
    if (isPlain || !isReadable(BackupFormat.BUNDLED)) {
      return BackupFormat.PLAIN;
    }
    return versions.values().stream()
            .allMatch(it -> it.isPresent() && !it.get().isBefore(SAFE_BLOCKS))
        ? BackupFormat.BLOCKS
        : BackupFormat.BUNDLED;
  }

  /** If not, the next backup must be a full one, which depends on no other. */
  public boolean isReadable(BackupFormat format) {
    return tooOld(format).isEmpty();
  }

  /** A sentence whose subject, the leader, is left out. */
  public Optional<String> problem(String label, BackupFormat format) {
    if (isReadable(format)) {
      return Optional.empty();
    }
    return Optional.of(
        "has a last good backup, %s, that %s cannot restore: %s requires %s. Upgrade pgBackRest there"
            .formatted(label, String.join(" and ", tooOld(format)), format.text(), format.since()));
  }

  private List<String> tooOld(BackupFormat format) {
    return versions.entrySet().stream()
        .filter(it -> it.getValue().filter(own -> own.isBefore(format.since())).isPresent())
        .map(it -> "%s (pgBackRest %s)".formatted(it.getKey(), it.getValue().orElseThrow()))
        .toList();
  }
}
