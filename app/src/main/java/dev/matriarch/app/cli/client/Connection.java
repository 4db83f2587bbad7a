package dev.matriarch.app.cli.client;

import dev.matriarch.config.source.ConfigurationSource;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Option;

/**
 * Where an agent can be asked: addresses given by hand, or the file of an agent.
 *
 * <p>The file tells the REST address of its own node only. The hosts of the other members are tried
 * with the same port, since most clusters have one REST port everywhere.
 */
public class Connection {
  /** The name under which the root command holds the options that stand before a command. */
  public static final String GLOBAL = "connection";

  private static final Path ETC = Path.of("/etc/matriarch/matriarch.yml");

  @Option(
      names = {"-c", "--config-file"},
      paramLabel = "FILE",
      description = "An agent's configuration file (default: PATRONICTL_CONFIG_FILE).")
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

  public Connection() {}

  /** For a command whose own options have some of these names. */
  public Connection(Optional<Path> file, List<String> urls) {
    this.file = file;
    this.urls = List.copyOf(urls);
  }

  boolean isInsecure() {
    return insecure;
  }

  /** Why something is to be changed. */
  Optional<String> reason() {
    return Optional.empty();
  }

  /** Whether the operator said where an agent is. */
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
    return files.stream()
        .filter(KnownAgent::hasAddress)
        .findFirst()
        .or(() -> files.stream().findFirst())
        .orElseThrow(() ->
            new CliFailure(
                "no agent address is known. Specify --url http://HOST:8008, or -c FILE with an"
                    + " agent's configuration."))
        .addresses();
  }

  /** The agents that are registered in etcd, if the file names one and no --url is given. */
  List<URI> registered(Map<String, String> environment) {
    return urls.isEmpty()
        ? files(environment).stream().flatMap(it -> it.registered().stream()).distinct().toList()
        : List.of();
  }

  /** What to say to an operator who relies on something that is not there; empty: nothing. */
  Optional<String> notice() {
    return store.map(
        it -> "note: the DCS URL %s is ignored; connecting to the agents instead".formatted(it));
  }

  /** What an agent wants to see before it changes something, if the file tells it. */
  Optional<String> authorization(Map<String, String> environment) {
    return files(environment).stream().flatMap(it -> it.authorization().stream()).findFirst();
  }

  /**
   * As {@link KnownAgent#tls}.
   *
   * @throws CliFailure when a file cannot be used
   */
  Optional<SSLContext> tls(Map<String, String> environment, boolean insecureByHand) {
    var known = files(environment).stream().findFirst();
    return known.isEmpty() && insecureByHand
        ? Optional.of(KnownAgent.anyCertificate())
        : known.flatMap(it -> it.tls(insecureByHand));
  }

  /** The configuration of an agent, as it was named or is in its usual place. */
  Optional<ConfigurationSource> agentFile(Map<String, String> environment) {
    return sources(environment).stream().findFirst();
  }

  private List<KnownAgent> files(Map<String, String> environment) {
    return sources(environment).stream().map(KnownAgent::read).toList();
  }

  /** Those of {@code patronictl} may name the store only: then the next one tells the agents. */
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

  /** The root of the API behind {@code host:port} or an URL with any path. */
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

  private static String notAnAddress(String text) {
    return "\"" + text + "\" is not a valid agent URL. Use the form http://10.0.0.1:8008.";
  }
}
