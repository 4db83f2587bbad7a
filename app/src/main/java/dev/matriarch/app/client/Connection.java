package dev.matriarch.app.client;

import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.protocol.model.Endpoint;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * The options that locate the agents: explicit URLs, or a configuration file.
 *
 * <p>The file contains only its own member's REST address. The other members' hosts are tried with
 * the same port, since most clusters use one REST port everywhere.
 */
public class Connection {
  /** The name of the root command's mixin, which holds the options given before the subcommand. */
  public static final String GLOBAL = "connection";

  private static final Path ETC = Path.of("/etc/matriarch/matriarch.yml");

  @Option(
      names = {"-c", "--config-file"},
      paramLabel = "FILE",
      description =
          "An agent's configuration file (default: PATRONICTL_CONFIG_FILE, or"
              + " /etc/matriarch/matriarch.yml).")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = "--url",
      paramLabel = "URL",
      description = "The REST API URL of an agent, such as http://10.0.0.1:8008; may be repeated.")
  private List<String> urls = new ArrayList<>();

  @Option(
      names = {"-k", "--insecure"},
      description = "Do not verify TLS certificates.")
  private boolean insecure;

  @Option(
      names = {"-d", "--dcs-url", "--dcs"},
      paramLabel = "URL",
      hidden = true,
      description =
          "Accepted for compatibility with Patroni; the command connects to the agents instead.")
  private Optional<String> store = Optional.empty();

  private final Map<ConfigurationSource, KnownAgent> read = new ConcurrentHashMap<>();

  public Connection() {}

  /** For a command whose own options have some of these names. */
  public Connection(Optional<Path> file, List<String> urls) {
    this.file = file;
    this.urls = List.copyOf(urls);
  }

  Connection withFile(Path other) {
    return new Connection(Optional.of(other), urls);
  }

  boolean isInsecure() {
    return insecure;
  }

  /** The value of {@code --reason}; empty for read-only commands. */
  public Optional<String> reason() {
    return Optional.empty();
  }

  /** Whether a configuration file or a URL was specified. */
  public boolean isGiven() {
    return file.isPresent() || !urls.isEmpty();
  }

  /**
   * The addresses to try, in this order.
   *
   * @throws CliFailure when there is none, or the file cannot be used
   */
  List<URI> addresses(Map<String, String> environment) {
    if (!urls.isEmpty()) {
      return urls.stream().map(Connection::address).toList();
    }
    var files = files(environment);
    files.stream()
        .flatMap(it -> it.agentDir().stream())
        .findFirst()
        .map(AddressFile::new)
        .ifPresent(BackgroundResolver::fallBackOn);
    return files.stream()
        .filter(KnownAgent::hasAddress)
        .findFirst()
        .or(() -> files.stream().findFirst())
        .orElseThrow(() ->
            missing(
                "no agent address is known. Specify --url http://HOST:8008, or -c FILE with an"
                    + " agent's configuration."))
        .addresses();
  }

  /** The failure without a configuration. A member's host has one, but not for every user. */
  static CliFailure missing(String message) {
    return new CliFailure(
        Files.notExists(ETC)
            ? message
            : "could not read %s: Permission denied. Run the command as root or postgres, or specify -c FILE with an operator's configuration."
                .formatted(ETC));
  }

  /** The agents that are registered in etcd, if the file names one and no --url is given. */
  List<URI> registered(Map<String, String> environment) {
    return urls.isEmpty()
        ? files(environment).stream().flatMap(it -> it.registered().stream()).distinct().toList()
        : List.of();
  }

  /** A note that {@code --dcs-url} is ignored, if it was specified. */
  Optional<String> notice() {
    return store.map(
        it -> "note: the DCS URL %s is ignored; connecting to the agents instead".formatted(it));
  }

  /** The Authorization header, if the configuration contains credentials. */
  Optional<String> authorization(Map<String, String> environment) {
    return files(environment).stream().flatMap(it -> it.authorization().stream()).findFirst();
  }

  /**
   * TLS by the first file's {@code ctl} section, and by what a member's file says of its cluster.
   *
   * @throws CliFailure when a file cannot be used
   */
  Encryption tls(
      Map<String, String> environment, boolean insecureByHand, Consumer<String> warnings) {
    return KnownTls.of(files(environment), insecureByHand, warnings);
  }

  /** The specified configuration, or else the first one in a default location. */
  Optional<ConfigurationSource> agentFile(Map<String, String> environment) {
    return sources(environment).stream().findFirst();
  }

  private List<KnownAgent> files(Map<String, String> environment) {
    return sources(environment).stream()
        .map(it -> read.computeIfAbsent(it, KnownAgent::read))
        .toList();
  }

  /**
   * The configurations to consult, in order. A {@code patronictl.yaml} may name only the DCS; a
   * later file then supplies the agents' addresses.
   */
  private List<ConfigurationSource> sources(Map<String, String> environment) {
    var named =
        file.or(() ->
            Optional.of(environment.getOrDefault("PATRONICTL_CONFIG_FILE", ""))
                .filter(it -> !it.isEmpty())
                .map(Path::of));
    if (named.isPresent()) {
      return List.of(new ConfigurationSource(named, environment));
    }
    var home = environment.getOrDefault("HOME", "/nonexistent");
    var own = Path.of(environment.getOrDefault("XDG_CONFIG_HOME", home + "/.config"), "patroni");
    var usual =
        Stream.of(own.resolve("patronictl.yaml"), own.resolve("patronictl.yml"), ETC)
            .filter(Files::isReadable)
            .map(it -> new ConfigurationSource(Optional.of(it), environment))
            .toList();
    var variables = new ConfigurationSource(Optional.empty(), environment);
    return usual.isEmpty() && variables.isNamed() ? List.of(variables) : usual;
  }

  /** The API's base URL for {@code host:port}, or for a URL with any path. */
  public static URI address(String text) {
    var full = text.contains("://") ? text : "http://" + text;
    try {
      var parsed = URI.create(full);
      if (parsed.getHost() != null && parsed.getScheme().matches("https?")) {
        var port = parsed.getPort() < 0 ? "" : ":" + parsed.getPort();
        return URI.create(parsed.getScheme() + "://" + parsed.getHost() + port);
      }
    } catch (IllegalArgumentException notAnAddress) {
      throw new CliFailure(notAnAddress(text));
    }
    throw new CliFailure(notAnAddress(text));
  }

  /** The host and port of an HTTP or HTTPS URL. */
  public static Endpoint endpoint(URI url) {
    var usual = url.getScheme().equals("https") ? 443 : 80;
    return Endpoint.parse(url.getHost() + ":" + (url.getPort() < 0 ? usual : url.getPort()));
  }

  private static String notAnAddress(String text) {
    return "\"" + text + "\" is not a valid agent URL. Use the form http://10.0.0.1:8008.";
  }
}
