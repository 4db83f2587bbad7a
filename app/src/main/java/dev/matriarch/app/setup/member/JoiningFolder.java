package dev.matriarch.app.setup.member;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.NewPgBouncer;
import dev.matriarch.app.setup.compose.ComposeFile;
import dev.matriarch.app.setup.compose.ComposeProject;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.folder.S3Keys;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.ClusterSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The folder of a host that joins a running cluster. Nothing is written before {@link #write}. */
public final class JoiningFolder {
  private final ClusterDirectory directory;
  private final Member member;
  private final MemberFolder folder;
  private final PrivateFiles files = new PrivateFiles();
  private Optional<X509Certificate> certificate = Optional.empty();
  private boolean isForContainer;

  /**
   * @param directory the one that {@code init} has written
   */
  public JoiningFolder(Path directory, Member member) {
    this.directory = new ClusterDirectory(directory);
    this.member = member;
    folder = this.directory.folder(member);
  }

  public Path path() {
    return folder.path();
  }

  /** Whether {@link #write} replaces files of this member. */
  public boolean exists() {
    return Files.exists(path()) && !directory.clients().isInTheWayOf(folder);
  }

  /** Where {@code install} puts the files that this member has at these paths. */
  public static Map<String, String> installedPaths(ClusterSettings.Tls own) {
    var paths = new HashMap<String, String>();
    paths.put(own.caFile().toString(), "/etc/matriarch/" + MemberFolder.CA);
    paths.put(own.keyFile().toString(), "/etc/matriarch/" + MemberFolder.KEY);
    paths.put(own.certFile().toString(), "/etc/matriarch/" + MemberFolder.CERTIFICATE);
    return paths;
  }

  /**
   * Issues the member's certificate.
   *
   * @throws CliFailure unless the directory has a CA that the agent with these files trusts
   */
  public void addCertificate(ClusterSettings.Tls own, List<String> virtualIps) {
    if (!Files.exists(directory.caKey())) {
      throw new CliFailure(
          ("could not find %s. Specify the directory that \"matriarch init\" created with --dir, or"
                  + " use --no-certificate if you have your own CA or reuse the old certificate. If"
                  + " the CA is lost, see \"Replacing the CA\" in production/tls.md in the manual.")
              .formatted(directory.caKey()));
    }
    var ca = directory.ca(Openssl.MEMBER_DAYS);
    var signer = MemberFolder.certificates(directory.path().resolve(MemberFolder.CA)).getFirst();
    if (!MemberFolder.certificates(own.caFile()).contains(signer)) {
      throw new CliFailure(
          ("this member does not trust the CA in %s. Specify this cluster's directory with --dir,"
                  + " or first install the new CA on all members.")
              .formatted(directory.path()));
    }
    var issued = Openssl.newMember(member, virtualIps, Openssl.MEMBER_DAYS, ca);
    folder.put(issued, ca.certificate(), files);
    certificate = Optional.of(Certificates.decode(issued.certificate()));
  }

  /** The one from {@link #addCertificate}. */
  public Optional<X509Certificate> certificate() {
    return certificate;
  }

  public void addConfiguration(String text) {
    files.put(folder.file(MemberFolder.CONFIGURATION), text);
  }

  /**
   * Passes on the keys of the backup repository and the TLS files for etcd, if they are installed
   * beside this configuration file.
   *
   * @return where {@code install} puts each, by its path on this host
   */
  public Map<String, String> addSharedFiles(Path configuration) {
    var paths = new HashMap<String, String>();
    var names = new ArrayList<>(MemberFolder.ETCD_FILES);
    names.addAll(List.of(S3Keys.FILE, BackupKey.FILE));
    for (var name : names) {
      var own = configuration.toAbsolutePath().resolveSibling(name);
      if (!member.isWitness() && Files.exists(own)) {
        files.put(folder.file(name), PrivateFiles.read(own));
        paths.put(own.toString(), "/etc/matriarch/" + name);
      }
    }
    return paths;
  }

  /**
   * Adds the member to the Compose project, if this member belongs to one. It gets the same files
   * for PgBouncer.
   *
   * @param owner the member with this configuration file
   * @return the next steps for the user
   */
  public Optional<String> addCompose(String owner, Path configuration) {
    var own = configuration.resolveSibling(ComposeFile.NAME);
    var shared = directory.path().resolve(ComposeFile.NAME);
    isForContainer = Files.exists(own) || Files.exists(shared);
    for (var name : List.of(NewPgBouncer.CONFIGURATION, NewPgBouncer.USERS)) {
      var original = configuration.resolveSibling(name);
      if (isForContainer && !member.isWitness() && Files.exists(original)) {
        files.put(folder.file(name), PrivateFiles.read(original));
      }
    }
    if (Files.exists(own)) {
      files.put(
          folder.file(ComposeFile.NAME),
          ComposeFile.renamed(PrivateFiles.read(own), owner, member));
      return Optional.of(
          """
          1. The host needs the image of the other members, and no volume of an earlier %s.
          2. Copy the folder to it:
               %s
          3. There, in the folder:
               docker compose up --detach
          """
              .formatted(member.name(), copyCommand()));
    }
    return Optional.of(shared).filter(_ -> isForContainer).map(this::addService);
  }

  private String addService(Path file) {
    // HAProxy's service has mounted the clients' folder, which therefore cannot be renamed.
    if (!ComposeProject.isService(member)
        || member.name().equals(ComposeFile.HAPROXY)
        || directory.clients().isInTheWayOf(folder)) {
      throw new CliFailure(
          "the members are services of %s. Specify a plain, unused name such as pg4; nothing was changed."
              .formatted(file));
    }
    var text = ComposeFile.with(PrivateFiles.read(file), member);
    text.ifPresent(it -> files.put(file, it));
    return """
    1. %s the service %s in %s.
    2. Remove any container and volume of an earlier %2$s.
    3. Start it:
         docker compose up --detach --wait %2$s
    """
        .formatted(text.isPresent() ? "Review" : "Define", member.name(), ComposeFile.NAME);
  }

  public void write() {
    directory.clients().makeRoomFor(folder);
    files.write();
    try {
      if (Files.exists(folder.file(ComposeFile.NAME))) {
        RootAccess.createDirectory(folder.file(ComposeFile.SCRIPTS), "rwx------");
      }
      if (isForContainer) {
        folder.shareWithContainer();
      }
    } catch (IOException e) {
      throw new CliFailure(
          "could not make %s readable for the container: %s"
              .formatted(path(), FileFailure.reason(e)));
    }
  }

  /** The command that copies the folder to its host. */
  public String copyCommand() {
    return "scp -rp %s %s:"
        .formatted(
            ClusterDirectory.word(path()),
            member.isIpv6() ? "'[" + member.host() + "]'" : member.host());
  }
}
