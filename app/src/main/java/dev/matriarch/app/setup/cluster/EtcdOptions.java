package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.section.EtcdSection;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.persistence.etcd.EtcdCallException;
import dev.matriarch.persistence.etcd.EtcdStore;
import dev.matriarch.persistence.etcd.client.EtcdTls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine.Option;

/** The options of {@code init} for a cluster whose leader lease is in etcd. */
public final class EtcdOptions {
  /**
   * With Patroni's defaults, a failover would wait 30 s for the lease. Failsafe mode keeps the
   * primary running when etcd stalls for longer than this short one.
   */
  private static final Map<String, Object> DYNAMIC =
      new TreeMap<>(Map.of("ttl", 5, "loop_wait", 1, "retry_timeout", 2, "failsafe_mode", true));

  @Option(
      names = "--etcd",
      split = ",",
      paramLabel = "URL",
      description =
          "Keep the leader lease in etcd instead of using the built-in election. List the client"
              + " URLs of its servers, such as https://10.0.1.1:2379.")
  private List<String> urls = new ArrayList<>();

  @Option(
      names = "--etcd-cacert",
      paramLabel = "FILE",
      description = "The CA of etcd's certificates (default: Java's trust store).")
  private Optional<Path> authority = Optional.empty();

  @Option(
      names = "--etcd-cert",
      paramLabel = "FILE",
      description = "The members' client certificate for etcd.")
  private Optional<Path> certificate = Optional.empty();

  @Option(
      names = "--etcd-key",
      paramLabel = "FILE",
      description = "The private key of that certificate (default: in the same file).")
  private Optional<Path> key = Optional.empty();

  @Option(names = "--etcd-username", paramLabel = "NAME", description = "The members' etcd user.")
  private Optional<String> username = Optional.empty();

  @Option(
      names = "--etcd-password-file",
      paramLabel = "FILE",
      description = "A file with the password of that user.")
  private Optional<Path> passwordFile = Optional.empty();

  /** Kept, because the file may be a pipe. */
  private Optional<String> password = Optional.empty();

  public boolean isGiven() {
    return !urls.isEmpty();
  }

  /** The keys for {@code bootstrap.dcs}. */
  Map<String, Object> dynamic() {
    return isGiven() ? DYNAMIC : Map.of();
  }

  /**
   * Contacts no host.
   *
   * @throws CliFailure if the options do not fit each other or the members, or a file is unusable
   */
  public void check(String scope, List<Member> members, boolean isSecure) {
    if (!isGiven()) {
      refuseIf(
          Stream.of(authority, certificate, key, username, passwordFile)
              .anyMatch(Optional::isPresent),
          "the options for etcd require --etcd URL.");
      return;
    }
    refuseIf(
        members.stream().anyMatch(Member::isWitness),
        "--witness cannot be combined with --etcd, where members have no votes. Omit the witness.");
    refuseIf(
        username.isPresent() != passwordFile.isPresent(),
        "specify both --etcd-username and --etcd-password-file, or neither.");
    refuseIf(key.isPresent() && certificate.isEmpty(), "--etcd-key requires --etcd-cert.");
    var settings = settings(scope);
    var usesTls = settings.members().stream().allMatch(it -> "https".equals(it.getScheme()));
    refuseIf(
        !usesTls && (authority.isPresent() || certificate.isPresent()),
        "--etcd-cacert and --etcd-cert require URLs that begin with https://.");
    refuseIf(
        isSecure && !(usesTls && (username.isPresent() || certificate.isPresent())),
        "any client that can write to etcd controls the cluster. Use https:// URLs in --etcd, and"
            + " --etcd-username or --etcd-cert. To do without, specify --no-secure.");
    if (EtcdTls.read(settings) instanceof PemContext.Unusable(var problems)) {
      throw failure(problems);
    }
  }

  /**
   * The agents would take an earlier cluster's keys for their own, and wait for its data.
   *
   * @return a warning if etcd could not be read, which this host need not be able to
   * @throws CliFailure if etcd has a cluster of this name
   */
  public Optional<String> requireUnusedName(String scope) {
    if (!isGiven()) {
      return Optional.empty();
    }
    var settings = settings(scope);
    try (var store = new EtcdStore(settings)) {
      var keys = store.read();
      refuseIf(
          keys.initialize().modified() > 0
              || keys.config().modified() > 0
              || keys.leader().isPresent()
              || !keys.members().isEmpty(),
          "etcd already has a cluster %s. Choose another name, or stop all its agents and run `etcdctl del --prefix %s`."
              .formatted(scope, settings.prefix()));
      return Optional.empty();
    } catch (EtcdCallException e) {
      return Optional.of(
          "could not check that etcd has no keys below %s: %s"
              .formatted(settings.prefix(), e.getMessage()));
    }
  }

  /** The content of {@code etcd3} on a member. */
  Map<String, Object> section() {
    return section((name, _) -> "/etc/matriarch/" + name);
  }

  /** The texts of the files that {@link #section} names, by their names in a member's folder. */
  Map<String, String> files() {
    var texts = new TreeMap<String, String>();
    var _ =
        section((name, file) -> {
          texts.put(name, PrivateFiles.read(file));
          return name;
        });
    return texts;
  }

  /**
   * @param place gives the path for a file, from its name in a folder and its path on this host
   */
  private Map<String, Object> section(BiFunction<String, Path, String> place) {
    var keys = new LinkedHashMap<String, Object>(Map.of("hosts", urls));
    authority.ifPresent(it -> keys.put("cacert", place.apply(MemberFolder.ETCD_CA, it)));
    certificate.ifPresent(it -> keys.put("cert", place.apply(MemberFolder.ETCD_CERTIFICATE, it)));
    key.ifPresent(it -> keys.put("key", place.apply(MemberFolder.ETCD_KEY, it)));
    username.ifPresent(it -> keys.put("username", it));
    password = password.or(() -> passwordFile.map(EtcdOptions::readPassword));
    password.ifPresent(it -> keys.put("password", it));
    return keys;
  }

  private static String readPassword(Path file) {
    var text = PrivateFiles.read(file).replaceAll("\\A\\x{FEFF}|[\\r\\n]+\\z", "");
    refuseIf(
        !text.matches("\\P{Cc}+"),
        "--etcd-password-file: %s must have one line with the password.".formatted(file));
    return text;
  }

  /** As an agent would read them, but with the files on this host. */
  private EtcdSettings settings(String scope) {
    var findings = new Findings();
    var text =
        new Yaml().dump(Map.of("etcd3", section((_, file) -> file.toAbsolutePath().toString())));
    var root = new Section("", YamlDocument.parse(text, findings).orElseThrow(), findings);
    var settings = EtcdSection.read(root, Optional.of(scope)).orElseThrow();
    var problems =
        findings.problems().stream().filter(it -> it.path().startsWith("etcd3")).toList();
    if (!problems.isEmpty()) {
      throw failure(problems);
    }
    return settings;
  }

  private static CliFailure failure(List<Problem> problems) {
    return new CliFailure(
        problems.stream()
            .map(it -> new Problem(it.path(), it.value(), it.allowed(), 0).format())
            .collect(Collectors.joining("\n"))
            .replace("etcd3.hosts is (a list)", "--etcd has an invalid address")
            .replace("etcd3.", "--etcd-"));
  }

  private static void refuseIf(boolean isWrong, String message) {
    if (isWrong) {
      throw new CliFailure(message);
    }
  }
}
