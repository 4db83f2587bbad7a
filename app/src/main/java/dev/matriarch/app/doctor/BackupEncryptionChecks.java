package dev.matriarch.app.doctor;

import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.protocol.backup.EncryptionRules;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Whether the backups in {@code backup.repository} are encrypted, and the next step if not. */
public record BackupEncryptionChecks(NodeView view) {
  private static final String PLAIN = "backups and archived WAL are not encrypted";

  /** Only the leader reports, also about the other members. */
  public List<Finding> run() {
    var repository = view.settings().backup().flatMap(BackupSettings::repository);
    if (repository.isEmpty() || !view.holdsLease() || BackupKey.hasOperators()) {
      return List.of();
    }
    var rules = EncryptionRules.of(view);
    var problem = rules.keyProblem();
    var sameKey = "Give every member the same key file, with install --backup-key-file.";
    if (repository.get().isEncrypted()) {
      return List.of(
          problem
              .map(it -> Check.SECURITY.error(it, sameKey))
              .orElseGet(() ->
                  Check.SECURITY.ok("backups are encrypted, and the members have the same key")));
    }
    if (rules.withoutKey().isEmpty()) {
      return List.of(
          problem
              .map(it -> difference(PLAIN + ", and " + it, sameKey))
              .orElseGet(() -> difference(PLAIN, moving(repository.get()))));
    }
    var findings = new ArrayList<>(List.of(difference(PLAIN, distributing(rules))));
    rules
        .withoutKey()
        .forEach(it ->
            findings.add(
                difference(
                        "this member has no backup key",
                        "Once the key is copied to this host, run as root `matriarch install --backup-key-file %s`."
                            .formatted(BackupKey.FILE))
                    .about(it.value())));
    return List.copyOf(findings);
  }

  private String distributing(EncryptionRules rules) {
    var file = (view.scope().matches("\\w[\\w.-]*") ? view.scope() + "/" : "") + BackupKey.FILE;
    var copies =
        rules.withoutKey().stream()
            .flatMap(it -> view.statusIfReachable(it).flatMap(MemberStatus::postgres).stream())
            .map(Endpoint::host)
            .distinct()
            .map(it -> "`scp -p %s %s:`".formatted(file, it.contains(":") ? "'[" + it + "]'" : it))
            .collect(Collectors.joining(", "));
    var creation =
        rules.withoutKey().size() == rules.keys().size()
            ? "Create a key with `matriarch backup --create-key %s`. ".formatted(file)
            : "";
    return creation + "Copy the key to the members: " + copies + ".";
  }

  private static String moving(BackupSettings.Repository old) {
    return "Run `matriarch edit-config -s backup.encrypt=true -s backup.repository=%s%s/encrypted`, and then at once `matriarch backup`. The existing backups are kept."
        .formatted(
            old.bucket().map(it -> "s3://" + it.name()).orElse(""),
            old.path().replaceFirst("/$", ""));
  }

  private Finding difference(String text, String hint) {
    return Check.SECURITY.difference(view.settings().security(), text, hint);
  }
}
