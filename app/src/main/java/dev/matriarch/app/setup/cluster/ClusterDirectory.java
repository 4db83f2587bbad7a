package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.ClientFolder;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.folder.S3Keys;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.model.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The directory that {@code init} writes: the CA, a folder for each member, and one for the
 * clients. {@code ca.crt} holds the current CA and, while it is being replaced, the old one after
 * it. Member names have no dot, so they cannot collide with these files.
 */
public record ClusterDirectory(Path path) {
  private static final String END = "-----END CERTIFICATE-----";

  public Path caKey() {
    return path.resolve("ca.key");
  }

  public Path pgpass() {
    return path.resolve("superuser.pgpass");
  }

  private Path oldCaKey() {
    return path.resolve("old-ca.key");
  }

  private Path bundle() {
    return path.resolve(MemberFolder.CA);
  }

  public MemberFolder folder(Member member) {
    return new MemberFolder(path.resolve(member.name()));
  }

  public ClientFolder clients() {
    return ClientFolder.in(path);
  }

  /** The file with the CAs that clients should get. */
  public Path caForClients() {
    return Files.exists(clients().ca()) ? clients().ca() : bundle();
  }

  public void create(NewCluster cluster, List<Member> members, ClusterOptions options) {
    requireAbsent(path, "Specify another directory with --dir.");
    var keys = options.s3Keys();
    var backupKey = options.backupKey().map(BackupKey::text);
    var ca = Openssl.newCa();
    var files = new PrivateFiles().put(caKey(), ca.key()).put(bundle(), ca.certificate());
    // The directory is often beside an inventory or other files that are under version control.
    files.put(path.resolve(".gitignore"), "*\n");
    if (!cluster.origin().keepsSuperuserPassword()) {
      files.put(pgpass(), cluster.pgpass());
    }
    backupKey.ifPresent(it -> files.put(path.resolve(BackupKey.FILE), it));
    var haproxy = cluster.haproxy(options.withPgBouncer(), options.haproxyBind());
    var clients = ClientFolder.forNew(path, members);
    files.putPublic(clients.haproxy(), haproxy);
    if (options.withTls()) {
      files.putPublic(clients.ca(), ca.certificate());
    }
    for (var member : members) {
      var folder = folder(member);
      folder.put(
          Openssl.newMember(member, options.virtualIps(), Openssl.MEMBER_DAYS, ca),
          ca.certificate(),
          files);
      if (!member.isWitness()) {
        keys.ifPresent(it -> files.put(folder.file(S3Keys.FILE), it));
        backupKey.ifPresent(it -> files.put(folder.file(BackupKey.FILE), it));
      }
      if (options.withPgBouncer() && !member.isWitness()) {
        NewPgBouncer.put(cluster, folder, files);
      }
      files.put(folder.file(MemberFolder.CONFIGURATION), cluster.configuration(member));
      cluster.origin().files(member).forEach((name, text) -> files.put(folder.file(name), text));
      options.etcd().files().forEach((name, text) -> files.put(folder.file(name), text));
      files.put(folder.file(ClientFolder.HAPROXY), haproxy);
    }
    files.write();
  }

  /** Creates the folder of one more member, with its TLS files. */
  public Member add(String written, int days) {
    var ca = ca(days);
    var members = new ArrayList<>(members());
    var member = Member.parse(written, members.size() + 1, false);
    if (!clients().isInTheWayOf(folder(member))) {
      requireAbsent(
          folder(member).path(),
          "Choose another name with NAME=HOST, or use \"certificate renew\".");
    }
    members.add(member);
    Member.requireDistinct(members);
    clients().makeRoomFor(folder(member));
    issue(List.of(member), _ -> sharedHosts(), days, ca);
    return member;
  }

  /**
   * Gives members a new key and certificate from the current CA.
   *
   * @param names empty for all members
   */
  public List<Member> renew(List<String> names, int days) {
    var ca = ca(days);
    var members = members();
    var known = members.stream().map(Member::name).toList();
    for (var name : names) {
      if (!known.contains(name)) {
        throw new CliFailure(
            "member \"%s\" has no folder in %s. Members: %s."
                .formatted(name, path, String.join(", ", known)));
      }
    }
    var chosen =
        members.stream().filter(it -> names.isEmpty() || names.contains(it.name())).toList();
    if (chosen.isEmpty()) {
      throw new CliFailure("%s has no member yet. Use \"certificate add\".".formatted(path));
    }
    issue(chosen, it -> Certificates.hosts(folder(it).certificate()), days, ca);
    return chosen;
  }

  /** The virtual IPs: what the certificates name beside the members' own hosts. */
  private List<String> sharedHosts() {
    return members().stream()
        .flatMap(member ->
            Certificates.hosts(folder(member).certificate()).stream()
                .filter(it ->
                    ListenAddress.literal(it).isPresent()
                        && !ListenAddress.literal(it).equals(member.address())))
        .toList();
  }

  /** Cannot collide with a member's folder, because of the dot. */
  OperatorFolder operator(String name) {
    if (!name.matches("\\w[\\w.@-]{0,63}")) {
      throw new CliFailure(
          "\"%s\" is not a valid operator name. Begin with a letter or digit, and use at most 64 letters, digits and . @ - _"
              .formatted(name));
    }
    return new OperatorFolder(path.resolve(name + OperatorFolder.SUFFIX));
  }

  public OperatorFolder addOperator(String name, int days) {
    var folder = operator(name);
    requireAbsent(
        folder.path(),
        "To issue another certificate, remove the folder. The old one stays valid unless you first"
            + " revoke it.");
    folder.write(name, days, this);
    return folder;
  }

  public List<X509Certificate> operators() {
    var _ = authorities();
    return entries().stream()
        .filter(it -> it.toString().endsWith(OperatorFolder.SUFFIX))
        .flatMap(it -> new OperatorFolder(it).certificate().stream())
        .toList();
  }

  private void issue(
      List<Member> members, Function<Member, List<String>> shared, int days, Openssl.Pair ca) {
    var files = new PrivateFiles();
    members.forEach(it ->
        folder(it).put(Openssl.newMember(it, shared.apply(it), days, ca), ca.certificate(), files));
    files.write();
  }

  /**
   * Creates a CA that signs from now on. The previous one stays trusted; its key is not required.
   *
   * @return whether there was a previous one
   */
  public boolean newCa() {
    var hasOld = Files.exists(bundle());
    if (!hasOld) {
      requireAbsent(caKey(), "Restore its certificate as %s.".formatted(bundle()));
    } else if (Files.exists(path.resolve(MemberFolder.CERTIFICATE))) {
      throw new CliFailure(
          "%s is a member's folder. Specify the directory that \"matriarch init\" created."
              .formatted(path));
    } else if (new ClientFolder(path).exists() && members().isEmpty()) {
      throw new CliFailure(
          "%s is the clients' folder. Specify the directory that \"matriarch init\" created."
              .formatted(path));
    } else if (authorities().size() > 1) {
      throw new CliFailure(
          "the CA is already being replaced. Finish with \"certificate renew\" and \"certificate"
              + " drop-old-ca\".");
    }
    var ca = Openssl.newCa();
    var files = new PrivateFiles();
    if (Files.exists(caKey())) {
      files.put(oldCaKey(), PrivateFiles.read(caKey()));
    }
    trust(
        ca.certificate() + (hasOld ? PrivateFiles.read(bundle()) : ""),
        files.put(caKey(), ca.key()));
    return hasOld;
  }

  public void dropOldCa() {
    var authorities = authorities();
    if (authorities.size() == 1) {
      throw new CliFailure(bundle() + " has only one CA; there is nothing to drop.");
    }
    var waiting =
        members().stream()
            .filter(it -> !folder(it).isSignedBy(authorities.subList(0, 1)))
            .map(Member::name)
            .collect(Collectors.joining(", "));
    if (!waiting.isEmpty()) {
      throw new CliFailure(
          "the old CA has signed the certificates of %s. Run \"certificate renew\" first."
              .formatted(waiting));
    }
    var both = PrivateFiles.read(bundle());
    trust(both.substring(0, both.indexOf(END)) + END + "\n", new PrivateFiles());
    try {
      Files.deleteIfExists(oldCaKey());
    } catch (IOException e) {
      throw new CliFailure(
          "the old CA was dropped, but its key could not be removed: " + FileFailure.withFile(e));
    }
  }

  private void trust(String authorities, PrivateFiles files) {
    files.put(bundle(), authorities).put(caForClients(), authorities);
    members().forEach(it -> files.put(folder(it).file(MemberFolder.CA), authorities));
    files.write();
  }

  /** The current CA, checked for signing a certificate that is valid for {@code days}. */
  public Openssl.Pair ca(int days) {
    if (days < 1) {
      throw new CliFailure("--days must be at least 1.");
    }
    var end = authorities().getFirst().getNotAfter().toInstant();
    if (Instant.now().plus(Duration.ofDays(days)).isAfter(end)) {
      throw new CliFailure(
          ("the CA expires at %s, in less than %d days. Replace it with \"certificate new-ca\","
                  + " or use a lower --days.")
              .formatted(end, days));
    }
    return new Openssl.Pair(PrivateFiles.read(caKey()), PrivateFiles.read(bundle()));
  }

  public List<X509Certificate> authorities() {
    if (!Files.exists(bundle())) {
      throw new CliFailure(
          "%s has no CA. Specify the directory that \"matriarch init\" or \"certificate new-ca\" created."
              .formatted(path));
    }
    return MemberFolder.certificates(bundle());
  }

  /** A copy under another name, such as a backup, is not a member's folder. */
  public List<Member> members() {
    return entries().stream()
        .map(MemberFolder::new)
        .filter(it ->
            Files.exists(it.file(MemberFolder.CERTIFICATE)) && it.path().endsWith(it.commonName()))
        .map(MemberFolder::member)
        .toList();
  }

  private List<Path> entries() {
    if (!Files.isDirectory(path)) {
      return List.of();
    }
    try (var entries = Files.list(path)) {
      return entries.sorted().toList();
    } catch (IOException e) {
      throw new CliFailure("could not read %s: %s".formatted(path, FileFailure.reason(e)));
    }
  }

  private static void requireAbsent(Path file, String hint) {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new CliFailure("%s already exists; nothing was changed. %s".formatted(file, hint));
    }
  }

  /** Quotes a path for the shell if necessary. */
  public static String word(Path path) {
    return ShellWords.quoted(path.toString());
  }
}
