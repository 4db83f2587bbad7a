package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.BackupKeyFile;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.S3Keys;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.config.dynamic.SettingsReview;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.RoutingSettings;
import dev.matriarch.protocol.settings.Security;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code init} that go into the members' configuration. */
public final class ClusterOptions {
  @Option(
      names = "--data-dir",
      paramLabel = "DIRECTORY",
      description =
          "PostgreSQL's data directory on each member. On its own volume, name a subdirectory of"
              + " the mount point.")
  private Optional<Path> dataDir = Optional.empty();

  @Option(
      names = "--wal-dir",
      paramLabel = "DIRECTORY",
      description =
          "Keep each member's WAL in DIRECTORY/pg_wal. DIRECTORY may be the mount point of a"
              + " separate disk.")
  private Optional<Path> walDir = Optional.empty();

  @Option(
      names = "--locale",
      paramLabel = "LOCALE",
      description =
          "The locale of the new database, such as en_US.UTF-8 (default: the agent's). All members"
              + " must have it.")
  private Optional<String> locale = Optional.empty();

  @Option(
      names = "--site",
      paramLabel = "SITE=MEMBER,...",
      description = "A data center, and the names or hosts of its members; repeat it for each.")
  private List<String> sites = new ArrayList<>();

  @Option(
      names = "--strict",
      description =
          "Block commits while no standby is available, also before the first one has been cloned,"
              + " and in a cluster with only one.")
  private boolean strict;

  @Option(
      names = "--pgbouncer",
      description =
          "Also configure a PgBouncer on each member. It serves only the databases of --pool, and"
              + " those that you name later.")
  private boolean withPgBouncer;

  @Option(
      names = "--pool",
      paramLabel = "DATABASE",
      description =
          "Serve this database through PgBouncer too; may be repeated. Implies --pgbouncer. Only"
              + " for applications that keep no session state.")
  private List<String> pooled = new ArrayList<>();

  @Option(
      names = "--virtual-ip",
      paramLabel = "ADDRESS",
      description =
          "An unused address in the members' subnet, which moves with the primary; may be"
              + " repeated.")
  private List<String> virtualIps = new ArrayList<>();

  @Option(
      names = "--tls",
      description = "With --no-secure: still require TLS from clients on other hosts.")
  private boolean withTls;

  @Option(
      names = "--secure",
      description =
          "Require TLS from clients and for REST logins, verify the servers' certificates, apply"
              + " pg_hba to PgBouncer, and encrypt backups. This is the default, except with"
              + " --adopt and --from-backup.")
  private boolean secure;

  @Option(names = "--no-secure", description = "Leave out what --secure does.")
  private boolean declinesSecure;

  @Option(
      names = "--backup",
      paramLabel = "REPOSITORY",
      description =
          "Archive WAL and take daily backups with pgBackRest: to a directory that all members"
              + " share, or to s3://BUCKET/PATH.")
  private Optional<String> repository = Optional.empty();

  @Option(
      names = "--s3-region",
      paramLabel = "REGION",
      description = "The bucket's region (default: us-east-1).")
  private Optional<String> region = Optional.empty();

  @Option(
      names = "--s3-endpoint",
      paramLabel = "HOST[:PORT]",
      description = "The HTTPS endpoint of the bucket (default: Amazon's).")
  private Optional<String> endpoint = Optional.empty();

  @Mixin private final S3Keys keys = new S3Keys();
  @Mixin private final BackupKeyFile backupKey = new BackupKeyFile();
  @Mixin private final EtcdOptions etcd = new EtcdOptions();
  @Mixin private final HaproxyBind.Choice haproxyBind = new HaproxyBind.Choice();

  /** The stanza of {@code --from-backup}. */
  private Optional<String> existingStanza = Optional.empty();

  private boolean isCopy;
  private RoutingSettings carriedRouting = RoutingSettings.NONE;

  /**
   * Applies the default of {@code --secure}.
   *
   * @param hasClients the data is in use already, so that requiring TLS could lock clients out
   */
  public void settleSecurity(boolean hasClients) {
    if (secure && declinesSecure) {
      throw new CliFailure("--secure and --no-secure cannot be used together.");
    }
    secure |= !hasClients && !declinesSecure;
  }

  /** The repository is then encrypted exactly if a key is given. */
  public void useExistingStanza(String name) {
    existingStanza = Optional.of(name);
  }

  /** Turns on what a recovered cluster has used. A copy only reads the repository. */
  public void inherit(DynamicSettings carried, boolean usedTls, boolean asCopy) {
    withTls |= usedTls;
    carriedRouting = carried.routing();
    withPgBouncer |= !carried.routing().poolerSockets().isEmpty();
    secure |= carried.security().equals(new Security(true, true, true));
    if (secure && declinesSecure) {
      throw new CliFailure(
          "--no-secure cannot be used, because a recovered cluster keeps the security settings of"
              + " the original. Change them afterward with matriarch edit-config.");
    }
    if (virtualIps.isEmpty()) {
      virtualIps = carried.routing().virtualIps();
    }
    isCopy = asCopy;
  }

  HaproxyBind haproxyBind() {
    return haproxyBind.given().orElse(HaproxyBind.LOOPBACK);
  }

  public EtcdOptions etcd() {
    return etcd;
  }

  public boolean archives() {
    return withBackups() && !isCopy;
  }

  public boolean isStrict() {
    return strict;
  }

  public boolean withPgBouncer() {
    return withPgBouncer || !pooled.isEmpty();
  }

  public boolean withTls() {
    return withTls || secure;
  }

  public boolean isSecure() {
    return secure;
  }

  public boolean withBackups() {
    return repository.isPresent();
  }

  public List<String> virtualIps() {
    return virtualIps;
  }

  public boolean encryptsBackups() {
    return withBackups() && ((isSecure() && existingStanza.isEmpty()) || backupKey.isGiven());
  }

  /** Refuses to make a backup key on a member, where it would be lost together with the data. */
  public void requireKeptBackupKey(List<Member> members) {
    if (encryptsBackups()
        && !backupKey.isGiven()
        && members.stream().anyMatch(it -> HostAddresses.include(it.host()))) {
      throw new CliFailure(
          """
          the backups will be encrypted, and a key that is made on this member would be lost with the cluster. Create the key on a host that is not a member, and keep it there:
            (umask 077; set -C; echo "repo1-cipher-pass=$(openssl rand -hex 32)" >backup-key.conf)
          Then copy it to this host, and add --backup-key-file backup-key.conf.\
          """);
    }
  }

  /** The given key, or else a new one with each call. */
  public Optional<BackupKey> backupKey() {
    return backupKey
        .given()
        .or(() -> Optional.of(BackupKey.random()))
        .filter(_ -> encryptsBackups());
  }

  public Optional<String> s3Keys() {
    return keys.options();
  }

  /**
   * The keys for {@code bootstrap.dcs}.
   *
   * @throws CliFailure if the agents would not accept them
   */
  public Map<String, Object> dynamic(String scope, List<Member> members) {
    var config = new LinkedHashMap<>(etcd.dynamic());
    if (!virtualIps.isEmpty()) {
      config.put("virtual_ip", virtualIps);
    }
    config.put("pgbouncer", NewPgBouncer.dynamic(withPgBouncer(), pooled, carriedRouting));
    repository
        .filter(_ -> archives())
        .ifPresent(it -> config.put("backup", backup(existingStanza.orElse(scope), it)));
    if (secure) {
      // Also without PgBouncer, so that one added later is never open.
      config.put(
          "security",
          new TreeMap<>(
              Map.of("restapi_tls", true, "verify_servers", true, "pgbouncer_hba", true)));
    }
    var problems = new ArrayList<>(SettingsReview.mistakes(Map.of(), config));
    problems.addAll(
        MemberReview.of(Map.of(), config)
            .unusableAddresses(members.stream().map(Member::host).toList(), "*"));
    if (repository.filter(it -> it.startsWith("s3://")).isEmpty()
        && (region.isPresent() || endpoint.isPresent() || keys.isGiven())) {
      problems.add("the options for S3 require --backup s3://BUCKET/PATH.");
    }
    if (backupKey.isGiven() && !withBackups()) {
      problems.add("--backup-key-file requires --backup.");
    }
    if (strict && members.stream().filter(it -> !it.isWitness()).count() < 2) {
      problems.add(
          "--strict would block all commits, because there is no standby. Specify at least two"
              + " members with PostgreSQL.");
    }
    if (!problems.isEmpty()) {
      throw new CliFailure(
          String.join("\n", problems)
              .replace("virtual_ip", "--virtual-ip")
              .replace("pgbouncer.databases.", "--pool ")
              .replace("backup.repository", "--backup")
              .replace("backup.stanza", "--stanza")
              .replace("backup.s3_", "--s3-"));
    }
    return config;
  }

  /**
   * A merge patch for the member's configuration file.
   *
   * @throws CliFailure if an option cannot be used
   */
  Map<String, Object> local(Member member, List<Member> members, DataOrigin origin) {
    var config = new LinkedHashMap<String, Object>();
    if (!sites.isEmpty()) {
      config.put("site", MemberSites.parse(sites, members).get(member));
    }
    walDir()
        .filter(_ -> !member.isWitness())
        .ifPresent(it -> config.put("postgresql", Map.of("wal_dir", it.toString())));
    if (locale.isPresent() && !(origin instanceof DataOrigin.Empty)) {
      throw new CliFailure("--locale applies only to a new database. Existing data keeps its own.");
    }
    if (locale.filter(it -> !it.matches("[A-Za-z][\\w.@-]{0,63}")).isPresent()) {
      throw new CliFailure(
          "--locale: \"%s\" is not a locale. Specify one that \"locale -a\" lists on the members."
              .formatted(locale.get()));
    }
    locale
        .filter(_ -> !member.isWitness())
        .ifPresent(it -> config.put("bootstrap", Map.of("initdb", List.of(Map.of("locale", it)))));
    return config;
  }

  private Map<String, Object> backup(String stanza, String location) {
    var section = new TreeMap<String, Object>(Map.of("stanza", stanza, "repository", location));
    section.put("clone_from_repository", true);
    region.ifPresent(it -> section.put("s3_region", it));
    endpoint.ifPresent(it -> section.put("s3_endpoint", it));
    if (encryptsBackups()) {
      section.put("encrypt", true);
    }
    return section;
  }

  /** The agent renames these directories, so the parent must be one that postgres can own. */
  private static boolean isUsable(Path directory) {
    return directory.toString().matches("(/\\w[\\w.@+-]*){2,}")
        && !directory.startsWith("/var/lib/matriarch");
  }

  /** A subdirectory, because a mount point has lost+found, and cannot be renamed. */
  private Optional<Path> walDir() {
    var data = dataDir();
    var wal = walDir.map(it -> it.endsWith(WalLocation.LINK) ? it : it.resolve(WalLocation.LINK));
    if (wal.filter(it -> !isUsable(it) || it.startsWith(data) || data.startsWith(it)).isPresent()) {
      throw new CliFailure(
          ("--wal-dir: \"%s\" cannot be used. Specify an absolute path such as /wal, without"
                  + " spaces, and outside the data directory and /var/lib/matriarch.")
              .formatted(walDir.orElseThrow()));
    }
    return wal;
  }

  Path dataDir() {
    if (dataDir.filter(it -> !isUsable(it)).isPresent()) {
      throw new CliFailure(
          ("--data-dir: \"%s\" cannot be used. Specify an absolute path such as"
                  + " /srv/postgresql/main, with at least two levels, without spaces, and outside"
                  + " /var/lib/matriarch.")
              .formatted(dataDir.get()));
    }
    return dataDir.orElseGet(() -> Path.of(HostLayout.ofThisHost().dataDirectory()));
  }
}
