package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whether {@code backup.encrypt} may change.
 *
 * @param keys the fingerprint of the backup key of each reachable member with PostgreSQL
 * @param isUnusable the leader has found that it cannot use the repository, and knows no backup in
 *     it
 */
public record EncryptionRules(SortedMap<NodeId, Optional<String>> keys, boolean isUnusable) {
  public static EncryptionRules of(NodeView view) {
    var keys = new TreeMap<NodeId, Optional<String>>();
    view.allMembers().stream()
        .flatMap(it -> view.statusIfReachable(it).stream())
        .filter(it -> it.postgres().isPresent())
        .forEach(it -> keys.put(it.node(), it.duties().backupKey()));
    var report =
        view.leader()
            .flatMap(view::statusIfReachable)
            .flatMap(MemberStatus::backup)
            .flatMap(BackupReport::repository);
    return new EncryptionRules(
        keys, report.filter(it -> it.error().isPresent() && it.last().isEmpty()).isPresent());
  }

  /** Why the change would stop WAL archiving, now or after a failover. */
  public Optional<String> refusal(Optional<BackupSettings> before, Optional<BackupSettings> after) {
    var encrypts = after.filter(BackupSettings::isEncrypted).isPresent();
    if (encrypts == before.filter(BackupSettings::isEncrypted).isPresent()) {
      return Optional.empty();
    }
    // In an unusable repository the change may be the repair.
    if (before.flatMap(EncryptionRules::place).equals(after.flatMap(EncryptionRules::place))
        && !isUnusable) {
      return Optional.of(
          "backup.encrypt cannot change for a repository that is in use. Set backup.repository to"
              + " another location in the same change; the existing backups are kept.");
    }
    return keyProblem()
        .filter(_ -> encrypts)
        .map(it ->
            "backup.encrypt cannot be turned on: %s. Each member needs `matriarch install --backup-key-file FILE` with the same file from `matriarch backup --create-key FILE`."
                .formatted(it));
  }

  public List<NodeId> withoutKey() {
    return keys.entrySet().stream()
        .filter(it -> it.getValue().isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Empty if all members have the same key. */
  public Optional<String> keyProblem() {
    if (!withoutKey().isEmpty()) {
      return Optional.of(
          withoutKey().stream()
              .map(NodeId::value)
              .collect(Collectors.joining(", ", "no backup key is installed on ", "")));
    }
    return Optional.of(
            keys.entrySet().stream()
                .map(it -> it.getKey() + " " + it.getValue().orElseThrow())
                .collect(Collectors.joining(", ", "the members have different backup keys (", ")")))
        .filter(_ -> Set.copyOf(keys.values()).size() > 1);
  }

  private static Optional<List<Object>> place(BackupSettings settings) {
    return settings
        .repository()
        .map(it ->
            List.of(settings.stanza(), it.path(), it.bucket().map(BackupSettings.Bucket::name)));
  }
}
