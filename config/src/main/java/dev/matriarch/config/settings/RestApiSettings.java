package dev.matriarch.config.settings;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.protocol.model.Endpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The REST API.
 *
 * @param authentication what a call that changes something has to show; absent: nothing
 * @param allowlist from where such calls are taken
 * @param tls absent: it speaks HTTP
 * @param httpExtraHeaders added to every answer that has headers
 * @param serverTokens what the {@code Server} header tells
 * @param ui whether there is a page for people at {@code /ui}
 * @param client how the REST APIs of other members are called
 */
public record RestApiSettings(
    Endpoint listen,
    Endpoint connectAddress,
    Optional<Login> authentication,
    Allowlist allowlist,
    Optional<Tls> tls,
    Map<String, String> httpExtraHeaders,
    ServerTokens serverTokens,
    boolean ui,
    ClientTls client) {

  /** Where the others find it. */
  public String url() {
    return "%s://%s/patroni".formatted(tls.isPresent() ? "https" : "http", connectAddress.format());
  }

  /** A user of HTTP's basic authentication. The password never appears in logs. */
  public record Login(String username, String password) {
    @Override
    public String toString() {
      return "Login[username=%s, password=***]".formatted(username);
    }
  }

  /**
   * From where something may be changed.
   *
   * @param members whether from the hosts of the members, too
   */
  public record Allowlist(List<AllowedHost> hosts, boolean members) {
    /** From anywhere. */
    public static final Allowlist ANYWHERE = new Allowlist(List.of(), false);

    public Allowlist {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * PEM files of the port.
   *
   * @param keyFile may be the same as {@code certFile}
   * @param caFile authorities that have signed the certificates of callers
   */
  public record Tls(
      Path certFile,
      Path keyFile,
      Optional<String> keyPassword,
      Optional<Path> caFile,
      VerifyClient verifyClient) {
    @Override
    public String toString() {
      return "Tls[certFile=%s, keyFile=%s, caFile=%s, verifyClient=%s]"
          .formatted(certFile, keyFile, caFile, verifyClient);
    }
  }

  /** Who has to show a certificate: nobody, whoever changes something, or everybody. */
  public enum VerifyClient {
    NONE,
    OPTIONAL,
    REQUIRED
  }

  public enum ServerTokens {
    ORIGINAL,
    MINIMAL,
    PRODUCT_ONLY
  }
}
