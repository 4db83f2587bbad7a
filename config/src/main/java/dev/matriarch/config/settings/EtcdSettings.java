package dev.matriarch.config.settings;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * How to connect to the etcd that holds the leader lease.
 *
 * @param prefix the prefix of the cluster's keys, such as {@code /service/main/}
 * @param members etcd's client URLs, in the order in which they are tried; may be empty if there is
 *     a domain
 * @param domain for discovery through DNS SRV records
 * @param throughProxies whether the URLs are gateways or load balancers, so that no other address
 *     may be used
 * @param login absent without authentication
 * @param caFile the CAs of etcd's certificates; absent for Java's default trust store
 * @param certificate the client certificate, if any
 */
@RecordBuilder
public record EtcdSettings(
    String prefix,
    List<URI> members,
    Optional<Domain> domain,
    boolean throughProxies,
    Optional<Login> login,
    Optional<Path> caFile,
    Optional<Certificate> certificate,
    Verification verification)
    implements EtcdSettingsBuilder.With {

  public EtcdSettings {
    members = List.copyOf(members);
  }

  /** These settings with other paths for the TLS files. */
  public EtcdSettings withFiles(UnaryOperator<Path> place) {
    return with()
        .caFile(caFile.map(place))
        .certificate(
            certificate.map(
                it -> new Certificate(place.apply(it.certFile()), place.apply(it.keyFile()))))
        .build();
  }

  /**
   * The domain of the SRV records.
   *
   * @param suffix distinguishes several etcd clusters in one domain
   */
  public record Domain(String name, Optional<String> suffix) {}

  /** A user of etcd. The password never appears in logs. */
  public record Login(String username, String password) {
    @Override
    public String toString() {
      return "Login[username=%s, password=***]".formatted(username);
    }
  }

  /** What is checked of etcd's certificate. */
  public enum Verification {
    FULL,
    /** Its CA, but not the host name. */
    CHAIN,
    NONE
  }

  /** PEM files; they may be the same. */
  public record Certificate(Path certFile, Path keyFile) {}
}
