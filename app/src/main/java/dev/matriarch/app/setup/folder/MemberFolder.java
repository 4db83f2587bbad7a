package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Section;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The files of one member, as {@code init} writes them and as they are installed. */
public record MemberFolder(Path path) {
  public static final String CONFIGURATION = "matriarch.yml";

  /** The name that {@code hand-back} gives the configuration file. */
  public static final String HANDED_BACK = CONFIGURATION + ".handed-back";

  public static final String CA = "ca.crt";
  public static final String KEY = "member.key";
  public static final String CERTIFICATE = "member.crt";
  public static final List<String> TLS_FILES = List.of(CA, KEY, CERTIFICATE);
  public static final String ETCD_CA = "etcd-ca.crt";
  public static final String ETCD_KEY = "etcd-client.key";
  public static final String ETCD_CERTIFICATE = "etcd-client.crt";
  public static final List<String> ETCD_FILES = List.of(ETCD_CA, ETCD_KEY, ETCD_CERTIFICATE);

  public Path file(String name) {
    return path.resolve(name);
  }

  /** Its {@code matriarch.yml} as written; empty if that cannot be read. */
  public Optional<Section> configuration() {
    var findings = new Findings();
    return new ConfigurationSource(Optional.of(file(CONFIGURATION)), Map.of())
        .read(findings)
        .map(it -> new Section("", it, findings));
  }

  /** The names of the files for etcd that it has. All members have the same. */
  public List<String> etcdFiles() {
    return ETCD_FILES.stream().filter(it -> Files.exists(file(it))).toList();
  }

  /** Adds its TLS files to those that are to be written. */
  public void put(Openssl.Pair own, String authorities, PrivateFiles files) {
    files
        .put(file(CA), authorities)
        .put(file(KEY), own.key())
        .put(file(CERTIFICATE), own.certificate());
  }

  /**
   * Gives the folder to the owner of its parent, and lets the group read it. The container's user
   * does not exist on the host; the entry point adds it to that group.
   */
  public void shareWithContainer() throws IOException {
    var parent = Files.readAttributes(path.resolve(".."), PosixFileAttributes.class);
    try (var open = RootAccess.directory(path)) {
      for (var name : Stream.concat(DirectoryEntries.names(path), Stream.of(".")).toList()) {
        var view =
            open.getFileAttributeView(
                Path.of(name), PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        var found = view.readAttributes();
        if (found.isSymbolicLink()) {
          continue;
        }
        if (RootAccess.isRoot() && !found.owner().equals(parent.owner())) {
          view.setOwner(parent.owner());
          view.setGroup(parent.group());
        }
        view.setPermissions(
            PosixFilePermissions.fromString(found.isDirectory() ? "rwxr-x---" : "rw-r-----"));
      }
    }
  }

  public X509Certificate certificate() {
    return certificates(file(CERTIFICATE)).getFirst();
  }

  public List<X509Certificate> authorities() {
    return certificates(file(CA));
  }

  public String commonName() {
    return certificate().getSubjectX500Principal().getName().replaceFirst("^CN=", "");
  }

  /** The member that its certificate was issued for. */
  public Member member() {
    return Certificates.hosts(certificate()).stream()
        .findFirst()
        .map(it -> Member.parse(commonName() + "=" + it, 0, false))
        .orElseThrow(
            () -> new CliFailure(file(CERTIFICATE) + " contains no host name or IP address"));
  }

  /** Whether one of these CAs has signed its certificate, which may have expired. */
  public boolean isSignedBy(List<X509Certificate> authorities) {
    return Certificates.isSignedBy(certificate(), authorities);
  }

  /**
   * Checks the TLS files.
   *
   * @throws CliFailure unless the certificate, its key and the CA belong together
   */
  public void requireConsistent() {
    var certified = certificate().getPublicKey();
    read(file(KEY), it -> it.keyOf(certified, Optional.empty()));
    if (!isSignedBy(authorities())) {
      throw new CliFailure(
          "%s is not signed by a CA in %s. Copy the member's folder again."
              .formatted(file(CERTIFICATE), file(CA)));
    }
  }

  public static List<X509Certificate> certificates(Path file) {
    return read(file, PemFile::certificates);
  }

  private static <T> T read(Path file, PemContext.Part<T> part) {
    try {
      return part.of(PemFile.read(file));
    } catch (PemFile.Unusable e) {
      throw new CliFailure("could not use %s: %s".formatted(file, e.getMessage()));
    }
  }
}
