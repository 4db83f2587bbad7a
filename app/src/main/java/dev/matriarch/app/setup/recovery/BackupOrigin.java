package dev.matriarch.app.setup.recovery;

import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.backup.recovery.RecoveryPlan;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The first leader restores a backup.
 *
 * @param keys of {@code bootstrap.from_backup}
 */
record BackupOrigin(
    RecoveryPlan plan,
    RestoreTarget target,
    Map<String, Object> keys,
    StoredConfiguration stored,
    CarriedConfiguration carried,
    CarriedHba hba,
    boolean isCopy)
    implements DataOrigin {

  @Override
  public Map<String, ?> dynamic(List<String> defaultHba) {
    var lines = hba.lines(defaultHba);
    return MergePatch.apply(carried.config(), Map.of("postgresql", Map.of("pg_hba", lines)));
  }

  @Override
  public Map<String, ?> local(Member member) {
    if (member.isWitness()) {
      return Map.of();
    }

    var roles = new TreeMap<String, Object>();
    roles.put("replication", Map.of("username", hba.replicationRole()));
    roles.put("rewind", Map.of("username", hba.rewindRole()));
    var section = new TreeMap<String, Object>(Map.of("authentication", roles));
    if (keepsSuperuserPassword()) {
      roles.put("superuser", Collections.<String, @Nullable String>singletonMap("password", null));
      section.put("use_unix_socket", true);
    }
    if (port() != DataOrigin.super.port()) {
      section.put("listen", "*:" + port());
      section.put("connect_address", member.at(port()));
    }
    return Map.of("bootstrap", Map.of("from_backup", keys), "postgresql", section);
  }

  @Override
  public boolean keepsSuperuserPassword() {
    return stored.usesPeerLogin();
  }

  @Override
  public int port() {
    return stored.port();
  }

  @Override
  public String superuser() {
    return stored.superuser();
  }

  @Override
  public boolean keepsClients() {
    return true;
  }

  /** The repository is expected to have backups: the data comes from them. */
  @Override
  public void checkRepository(DynamicSettings settings) {}

  @Override
  public String summary() {
    var route = plan.route();
    var reachesEnd = !route.wal().mayContain(route.target());
    return """
    %s
      Backup:    %s, PostgreSQL %d, %d MB
      Recovery:  timeline %d, up to %s
      Settings:  %s
    "matriarch list" will show the time of the last recovered commit.
    %s
    """
        .formatted(
            isCopy
                ? "The cluster will be a copy of %s. It has no backups, and its subscriptions and pg_cron jobs are disabled."
                    .formatted(stored.scope())
                : "The cluster will replace %s, and continue its WAL archive. Never start the old hosts again."
                    .formatted(stored.scope()),
            plan.label(),
            plan.major(),
            route.backup().bytes() >> 20,
            route.timeline(),
            reachesEnd
                ? "the WAL archived at "
                    + route.wal().archivedAt()
                    + route.wal().hole().map(", after which %s is missing"::formatted).orElse("")
                : target.text(),
            settings(),
            notes().stream().map("Note: %s\n"::formatted).collect(Collectors.joining()));
  }

  private String settings() {
    if (plan.configuration().isPresent()) {
      return "the dynamic configuration that was last in force";
    }
    return "the repository has no usable dynamic configuration. %s Check \"matriarch show-config\"."
        .formatted(
            stored.parameters().isEmpty()
                ? "The backup's postgresql.conf could not be read either, so the defaults apply."
                : "Parameters and pg_hba are those of the backup; all else is the default.");
  }

  private List<String> notes() {
    var notes = new ArrayList<String>();
    if (PgBinaries.find(Optional.empty(), Optional.of(plan.major()))
        instanceof PgBinaries.Search.Missing) {
      notes.add(
          "this host does not have PostgreSQL %d. Install %s on each member."
              .formatted(plan.major(), HostLayout.ofThisHost().serverPackage(plan.major())));
    }
    plan.manifest()
        .tablespaces()
        .values()
        .forEach(it ->
            notes.add(
                "each member needs the empty directory %s for a tablespace, owned by postgres."
                    .formatted(it)));
    if (plan.isOfFormerData() && !isCopy) {
      notes.add(
          "the stanza was upgraded after this backup, and will refuse the cluster's WAL. Set"
              + " another backup.stanza once it runs.");
    }
    plan.damage().ifPresent(it -> notes.add(it + "."));
    notes.addAll(carried.notes());
    hba.includes()
        .forEach(it ->
            notes.add(
                "the pg_hba line \"%s\" is left out, because it names a file.".formatted(it)));
    notes.add(
        "the CA, the REST login and the passwords of the agents' roles%s are new. Other roles keep their passwords."
            .formatted(keepsSuperuserPassword() ? "" : " and of " + superuser()));
    return notes;
  }
}
