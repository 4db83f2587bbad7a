package dev.matriarch.config.section;

import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.settings.EtcdSettings.Certificate;
import dev.matriarch.config.settings.EtcdSettings.Domain;
import dev.matriarch.config.settings.EtcdSettings.Login;
import dev.matriarch.config.settings.EtcdSettings.Verification;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Sequence;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads {@code etcd3}: the etcd that keeps the lease of a cluster. */
public final class EtcdSection {
  private static final int PORT = 2379;
  private static final String COMMON_NAME = "hostname_checks_common_name";
  private static final Pattern ADDRESS =
      Pattern.compile("(\\[[0-9A-Fa-f:.]+]|[A-Za-z0-9.-]+)(?::(\\d{1,5}))?");

  private static final String MEMBERS =
      "Specify each etcd server as HOST:PORT, with an optional http:// or https://, such as"
          + " '10.0.0.1:2379,10.0.0.2:2379'.";

  private final Section section;
  private final String protocol;
  private final int port;

  private EtcdSection(Section section) {
    this.section = section;
    var written = section.text("protocol").orElse("http");
    var isKnown = written.matches("https?");
    if (!isKnown) {
      section.problem("protocol", "Specify http or https.");
    }
    protocol = isKnown ? written : "http";
    port = section.integer("port", PORT, 1, 65_535);
  }

  /**
   * Whether the configuration uses etcd for leader election: it has {@code etcd3} and no {@code
   * cluster.members}.
   */
  public static boolean isInUse(Section root) {
    return root.at("etcd3").filter(Mapping.class::isInstance).isPresent()
        && root.at("cluster.members")
            .filter(it -> !(it instanceof Mapping(var members, _)) || !members.isEmpty())
            .isEmpty();
  }

  /**
   * Reads the section.
   *
   * @param scope absent if it is missing, which is reported elsewhere
   */
  public static Optional<EtcdSettings> read(Section root, Optional<String> scope) {
    refuse(
        root,
        "citus",
        "Citus clusters are not supported: this member would not join any Citus group. Keep"
            + " using Patroni for this cluster.");
    refuse(
        root,
        "etcd",
        "The etcd v2 API is not supported. Switch all Patroni members to etcd3 first, then"
            + " remove this section.");
    if (!root.mentions("postgresql")) {
      root.missing(
          "postgresql",
          "Add the section. A witness is not needed when the leader lease is stored in etcd.");
    }
    var namespace = root.text("namespace").orElse("service");
    return root.section("etcd3")
        .map(EtcdSection::new)
        .flatMap(it -> it.settings("/%s/%s/".formatted(namespace, scope.orElse(""))));
  }

  private static void refuse(Section root, String key, String why) {
    if (root.mentions(key)) {
      root.problem(key, why);
    }
  }

  private Optional<EtcdSettings> settings(String prefix) {
    var proxy = section.text("proxy");
    var url = proxy.or(() -> section.text("url"));
    var domain = section.text("srv").map(it -> new Domain(it, section.text("srv_suffix")));
    var members = url.isPresent() ? url(url.get(), proxy.isPresent() ? "proxy" : "url") : hosts();
    if (members.isEmpty() && domain.isEmpty() && !isMentioned("proxy", "url", "hosts", "host")) {
      section.missing("hosts", MEMBERS);
    }
    var through = section.flag("use_proxies").orElse(false) || proxy.isPresent();
    var login = login(url);
    var key = file("key");
    var certificate = file("cert").map(it -> new Certificate(it, key.orElse(it)));
    var settings =
        new EtcdSettings(
            prefix.replaceAll("/+", "/"),
            members,
            domain,
            through,
            login,
            file("cacert"),
            certificate,
            verification());
    section.finish(
        Map.of(COMMON_NAME, "a certificate without DNS names is matched by its common name"));
    return Optional.of(settings);
  }

  private Verification verification() {
    // Java's own behavior is that of true.
    if (section.textAt(COMMON_NAME).flatMap(Quantity::truth).orElse(true)) {
      var _ = section.flag(COMMON_NAME);
    }
    var checksName = section.flag("verify_hostname").orElse(true);
    if (!section.flag("verify").orElse(true)) {
      return Verification.NONE;
    }
    return checksName ? Verification.FULL : Verification.CHAIN;
  }

  private boolean isMentioned(String... keys) {
    return List.of(keys).stream().anyMatch(it -> section.value(it).isPresent());
  }

  private List<URI> url(String written, String key) {
    // Strip the credentials; login() reads them.
    var address = written.replaceFirst("^(https?://)[^/]*@", "$1");
    return member(address)
        .map(List::of)
        .orElseGet(() -> {
          section.problem(key, "Specify an etcd URL, such as 'http://10.0.0.1:2379'.");
          return List.of();
        });
  }

  /** Accepts a list, or a comma-separated string as in Patroni's environment variables. */
  private List<URI> hosts() {
    var key = section.value("hosts").isPresent() ? "hosts" : "host";
    var written =
        section.value(key).filter(Sequence.class::isInstance).isPresent()
            ? section.lines(key)
            : section.text(key).stream()
                .flatMap(it -> List.of(it.split(",", -1)).stream())
                .toList();
    section.known("hosts", "addresses");
    section.known("host", "addresses");
    var members =
        written.stream()
            .map(it -> it.replaceAll("^[\\s'\"]+|[\\s'\"]+$", ""))
            .filter(it -> !it.isEmpty())
            .map(this::member)
            .toList();
    if (section.value(key).isPresent()
        && (members.isEmpty() || members.stream().anyMatch(Optional::isEmpty))) {
      section.problem(key, MEMBERS);
    }
    return members.stream().flatMap(Optional::stream).distinct().toList();
  }

  private Optional<URI> member(String text) {
    var slashes = text.indexOf("://");
    var scheme = slashes < 0 ? protocol : text.substring(0, slashes);
    var address =
        ADDRESS.matcher(text.substring(slashes < 0 ? 0 : slashes + 3).replaceFirst("/+$", ""));
    if (!scheme.matches("https?") || !address.matches()) {
      return Optional.empty();
    }
    var own = Optional.ofNullable(address.group(2)).map(Integer::parseInt).orElse(port);
    try {
      return own < 1 || own > 65_535
          ? Optional.empty()
          : Optional.of(new URI("%s://%s:%d".formatted(scheme, address.group(1), own)));
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  /** Credentials in the URL override {@code username} and {@code password}, as in Patroni. */
  private Optional<Login> login(Optional<String> url) {
    var name = section.word("username");
    var password = PasswordKeys.read(section);
    if (name.isPresent() != password.isPresent()) {
      section.missing(
          name.isPresent() ? "password" : "username",
          "Specify both username and password, or neither if etcd authentication is disabled.");
    }
    return url.map(Pattern.compile("^https?://([^/@:]+):([^/@]*)@.*")::matcher)
        .filter(it -> it.matches())
        .map(it -> new Login(it.group(1), it.group(2)))
        .or(() -> name.flatMap(user -> password.map(it -> new Login(user, it))));
  }

  private Optional<Path> file(String key) {
    var path = section.path(key);
    if (path.filter(it -> !Files.isReadable(it)).isPresent()) {
      section.problem(
          key,
          "The file does not exist or is not readable by this user. It must be in PEM format.");
    }
    return path;
  }
}
