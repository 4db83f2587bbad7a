package dev.matriarch.config.settings;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.protocol.model.Endpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code restapi} section.
 *
 * @param authentication the login that change requests require, if any
 * @param allowlist the hosts that may send change requests
 * @param tls absent for plain HTTP
 * @param httpExtraHeaders added to every response that has headers
 * @param serverTokens how much the {@code Server} header reveals
 * @param ui whether the web UI is served at {@code /ui}
 * @param client the TLS settings for calls to other members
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

  /** The URL that is published to the other members. */
  public String url() {
    return "%s://%s/patroni".formatted(tls.isPresent() ? "https" : "http", connectAddress.format());
  }

  /**
   * A user of HTTP's basic authentication. The password never appears in logs.
   *
   * @param alsoAccepted a second password, during a rotation
   */
  public record Login(String username, String password, Optional<String> alsoAccepted) {
    public Login(String username, String password) {
      this(username, password, Optional.empty());
    }

    @Override
    public String toString() {
      return "Login[username=%s, password=***]".formatted(username);
    }
  }

  /**
   * The hosts that may send change requests.
   *
   * @param members whether the members' hosts are included
   */
  public record Allowlist(List<AllowedHost> hosts, boolean members) {
    /** No list: a client that logs in may come from any address. */
    public static final Allowlist ANYWHERE = new Allowlist(List.of(), false);

    public Allowlist {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * The PEM files of the REST API.
   *
   * @param keyFile may be the same as {@code certFile}
   * @param caFile the CAs for client certificates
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

  /** Which requests need a client certificate: none, change requests, or all. */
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
