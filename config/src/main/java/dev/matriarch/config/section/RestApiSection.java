package dev.matriarch.config.section;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.AllowedHost;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Allowlist;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.config.settings.RestApiSettings.Tls;
import dev.matriarch.config.settings.RestApiSettings.VerifyClient;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.model.Endpoint;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads {@code restapi}. */
public final class RestApiSection {
  static final int PORT = 8008;

  final Optional<Endpoint> listen;
  public final Optional<Endpoint> connectAddress;

  private final Optional<Login> authentication;
  private final Allowlist allowlist;
  private final Optional<Tls> tls;
  private final Map<String, String> extraHeaders;
  private final ServerTokens serverTokens;
  private final boolean ui;
  private final ClientTls client;

  public RestApiSection(Section root, Findings findings) {
    var section = root.sectionOrEmpty("restapi");
    if (section.value("listen").isEmpty()) {
      section.missing(
          "listen",
          "Specify the listen address of the REST API, such as '10.0.0.1:8008' or '*:8008'.");
    }
    listen = section.listen("listen", PORT);
    connectAddress = AddressRules.connectAddress(section, listen, PORT);
    authentication = section.section("authentication").flatMap(RestApiSection::login);
    allowlist =
        new Allowlist(allowed(section), section.flag("allowlist_include_members").orElse(false));
    tls = tls(section, findings);
    extraHeaders = new LinkedHashMap<>(section.texts("http_extra_headers"));
    var withTls = section.texts("https_extra_headers");
    if (tls.isPresent()) {
      extraHeaders.putAll(withTls);
    }
    serverTokens =
        section
            .text("server_tokens")
            .map(text ->
                switch (text.toLowerCase(Locale.ROOT)) {
                  case "original" -> ServerTokens.ORIGINAL;
                  case "minimal" -> ServerTokens.MINIMAL;
                  case "productonly" -> ServerTokens.PRODUCT_ONLY;
                  default -> {
                    findings.warn(
                        ("restapi.server_tokens is '%s', which is treated as Original. Specify"
                                + " Original, Minimal or ProductOnly.")
                            .formatted(text));
                    yield ServerTokens.ORIGINAL;
                  }
                })
            .orElse(ServerTokens.ORIGINAL);
    ui = section.flag("ui").orElse(true);
    client = ClientTls.of(root);
    section.finish(IgnoredKeys.RESTAPI);
  }

  /** The settings. Call it only if no problems were found. */
  public RestApiSettings settings() {
    return new RestApiSettings(
        listen.orElseThrow(),
        connectAddress.orElseThrow(),
        authentication,
        allowlist,
        tls,
        extraHeaders,
        serverTokens,
        ui,
        client);
  }

  private static Optional<Login> login(Section section) {
    var form = "Specify the username and password that REST API clients must authenticate with.";
    var username = section.required("username", form).flatMap(_ -> section.word("username"));
    var password =
        section.path(PasswordKeys.FILE).isPresent()
            ? PasswordKeys.read(section)
            : section.required("password", form).flatMap(_ -> section.word("password"));
    section.finish(Map.of());
    return username.flatMap(name -> password.map(word -> new Login(name, word)));
  }

  private static List<AllowedHost> allowed(Section section) {
    var hosts = section.lines("allowlist").stream().map(AllowedHost::parse).toList();
    if (hosts.stream().anyMatch(Optional::isEmpty)) {
      section.problem(
          "allowlist",
          "Specify a list of addresses, networks and host names, such as [10.0.0.5,"
              + " 10.0.0.0/24, admin.example.com].");
    }
    return hosts.stream().flatMap(Optional::stream).toList();
  }

  private static Optional<Tls> tls(Section section, Findings findings) {
    var verify = verifyClient(section);
    var password = section.text("keyfile_password");
    var key = pem(section, "keyfile", "the private key of the REST API");
    var authorities =
        pem(section, "cafile", "the CA certificates for verifying client certificates");
    if (section.value("certfile").isEmpty()) {
      Stream.of("keyfile", "keyfile_password", "verify_client", "https_extra_headers")
          .filter(it -> section.value(it).isPresent())
          .filter(it -> !it.equals("verify_client") || verify != VerifyClient.NONE)
          .forEach(it ->
              findings.unused(
                  section.pathOf(it),
                  "without restapi.certfile the REST API is served without TLS"));
      return Optional.empty();
    }
    if (verify != VerifyClient.NONE && section.value("cafile").isEmpty()) {
      section.missing(
          "cafile",
          "Specify a PEM file with the CA certificates for verifying client certificates.");
    }
    return pem(section, "certfile", "the certificate of the REST API")
        .map(it -> new Tls(it, key.orElse(it), password, authorities, verify));
  }

  private static VerifyClient verifyClient(Section section) {
    var word = section.text("verify_client").orElse("none");
    var meant =
        Stream.of(VerifyClient.values()).filter(it -> it.name().equalsIgnoreCase(word)).findFirst();
    if (meant.isEmpty()) {
      section.problem("verify_client", "Specify none, optional or required.");
    }
    return meant.orElse(VerifyClient.NONE);
  }

  private static Optional<Path> pem(Section section, String key, String what) {
    var path = section.path(key);
    return path.isEmpty() ? path : ClusterSection.file(section, key, what);
  }
}
