package dev.matriarch.app.configuration;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.VerifyClient;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/**
 * The TLS context with which an agent calls the REST APIs of other members where etcd holds the
 * leader lease.
 *
 * @param context absent: Java's defaults
 * @param warnings about files that cannot be used. They do not keep the agent from starting: the
 *     section {@code ctl} may name files that only an administrator can read
 */
public record MemberTls(Optional<SSLContext> context, List<String> warnings) {

  /** Reads the files. */
  public static MemberTls of(AgentSettings settings) {
    var rest = settings.restApi();
    var isDefault =
        rest.client().equals(ClientTls.DEFAULT)
            && rest.tls().filter(it -> it.verifyClient() != VerifyClient.NONE).isEmpty();
    return settings.store().isEmpty() || isDefault
        ? new MemberTls(Optional.empty(), List.of())
        : of(settings, ClientTls::read);
  }

  public static MemberTls of(
      AgentSettings settings, Function<ClientTls, PemContext.Reading> reader) {
    var configured = settings.restApi().client();
    var server = settings.restApi().tls();
    // If client certificates are required, fall back to the REST API's own certificate.
    var fallback = server.filter(it -> it.verifyClient() != VerifyClient.NONE).map(MemberTls::own);
    var wanted = with(configured, configured.own().or(() -> fallback));

    return switch (reader.apply(wanted)) {
      case PemContext.Usable(var context) -> new MemberTls(Optional.of(context), List.of());
      case PemContext.Unusable(var problems) ->
          new MemberTls(
              reader.apply(with(configured, fallback)) instanceof PemContext.Usable(var context)
                  ? Optional.of(context)
                  : Optional.empty(),
              problems.stream()
                  .map(it -> "calls to other members over HTTPS may fail: " + it.format())
                  .toList());
    };
  }

  private static ClientTls with(ClientTls configured, Optional<PemContext.Own> own) {
    return new ClientTls(own, configured.authority(), configured.insecure());
  }

  /** The certificate of the REST API itself. */
  public static PemContext.Own own(RestApiSettings.Tls files) {
    return new PemContext.Own(
        new PemContext.Named("restapi.certfile", files.certFile()),
        new PemContext.Named("restapi.keyfile", files.keyFile()),
        files.keyPassword());
  }
}
