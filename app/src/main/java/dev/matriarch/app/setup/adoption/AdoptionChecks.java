package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.recovery.FromBackupOptions;
import dev.matriarch.backup.recovery.SelectedRepository;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.SlotNames;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Refuses to adopt a server that the planned cluster would harm, or conflict with.
 *
 * @param source the member on the server's host
 */
record AdoptionChecks(
    AdoptableServer server, Member source, List<Member> members, ClusterOptions options) {
  private static final Pattern SYNCHRONOUS_COUNT =
      Pattern.compile("(?i)\\s*(?:FIRST|ANY)?\\s*(\\d{1,9})\\s*\\(");

  void requireNoConflict() {
    var login = server.login();
    AdoptableServer.require(
        !Pattern.compile("\\A# (Do not edit(: Matriarch| this file manually!)|Matriarch has moved)")
            .matcher(
                login.value(
                    "SELECT encode(pg_read_binary_file(current_setting('config_file'), 0, 80),"
                        + " 'escape')"))
            .find(),
        "Matriarch or Patroni already manages its configuration. See \"Backing out\" in"
            + " migration/from-postgresql.md in the manual, or migration/from-patroni.md.");
    var slots = login.column("SELECT slot_name FROM pg_replication_slots");
    members.forEach(it ->
        AdoptableServer.require(
            !slots.contains(SlotNames.of(new NodeId(it.name()))),
            "it has a replication slot with the name of member %s. Drop the slot, or choose another name with NAME=HOST."
                .formatted(it.name())));
    var plain =
        login.column(
            """
            SELECT DISTINCT concat(usename, ' from ', host(client_addr))
            FROM pg_stat_activity JOIN pg_stat_ssl USING (pid)
            WHERE NOT ssl AND NOT client_addr <<= '127.0.0.0/8' AND client_addr <> '::1'
            """);
    // Where the server offers no TLS, most clients will use it once it does.
    AdoptableServer.require(
        !options.withTls() || plain.isEmpty() || login.setting("ssl").equals("off"),
        "--tls and --secure would lock out clients that decline TLS: %s. Change their sslmode, or use only --no-secure."
            .formatted(String.join(", ", plain)));
  }

  /** {@code install} stops the servers on the other members' hosts, before it changes this one. */
  void requireCommitsToContinue() {
    var standbys =
        server
            .login()
            .column(
                "SELECT coalesce(host(client_addr), '') FROM pg_stat_replication WHERE"
                    + " sync_priority > 0");
    var stopped =
        standbys.stream()
            .filter(address ->
                members.stream()
                    .filter(it -> !it.isWitness() && !it.equals(source))
                    .anyMatch(it -> HostAddresses.resolvesTo(it.host(), address)))
            .toList();
    var count = SYNCHRONOUS_COUNT.matcher(server.login().setting("synchronous_standby_names"));
    var needed = count.lookingAt() ? Integer.parseInt(count.group(1)) : 1;
    AdoptableServer.require(
        stopped.isEmpty() || standbys.size() - stopped.size() >= needed,
        "its commits wait for a standby at %s, and would hang when install stops PostgreSQL there. First make replication asynchronous: ALTER SYSTEM SET synchronous_standby_names = ''; SELECT pg_reload_conf();"
            .formatted(String.join(", ", stopped)));
  }

  /** A repository that does not work would fill the live server's disk with WAL. */
  void requireEmptyRepository(DynamicSettings settings) {
    settings
        .backup()
        .ifPresent(backup -> {
          var environment =
              SelectedRepository.environment(
                  backup.repository().orElseThrow(), options.s3Keys().orElse(""));
          var repository =
              new SelectedRepository(FromBackupOptions.pgBackRest(backup.stanza(), environment));
          AdoptableServer.require(
              FromBackupOptions.reading(repository::backupFiles).isEmpty(),
              "the repository already has a stanza %s, whose backups the cluster could expire. Use another path in --backup."
                  .formatted(backup.stanza()));
        });
  }
}
