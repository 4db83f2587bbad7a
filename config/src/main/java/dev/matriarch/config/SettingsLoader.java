package dev.matriarch.config;

import dev.matriarch.config.SettingsResult.Invalid;
import dev.matriarch.config.SettingsResult.Loaded;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.section.AddressRules;
import dev.matriarch.config.section.AuthenticationSection;
import dev.matriarch.config.section.BootstrapSection;
import dev.matriarch.config.section.ClusterSection;
import dev.matriarch.config.section.EtcdSection;
import dev.matriarch.config.section.LogSection;
import dev.matriarch.config.section.PgBouncerSection;
import dev.matriarch.config.section.PostgresSection;
import dev.matriarch.config.section.RestApiSection;
import dev.matriarch.config.section.ScriptKeys;
import dev.matriarch.config.section.TagsSection;
import dev.matriarch.config.section.VirtualIpKey;
import dev.matriarch.config.section.WatchdogSection;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.source.KnownVariables;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.SyncMode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads an agent's configuration: Patroni's keys, plus the {@code cluster} section for
 * communication between agents.
 *
 * <p>All errors are reported at once. Ignored keys and adjusted values cause warnings. No message
 * contains a password. Passwords that were rotated are returned in place of the configured ones.
 */
public final class SettingsLoader {
  private static final String NAME =
      "Specify the member name. It must be unique in the cluster and must not change between"
          + " restarts.";

  private SettingsLoader() {}

  /** Loads a file, with overrides from this process's environment variables. */
  public static SettingsResult load(Path file) {
    return load(ConfigurationSource.of(Optional.of(file)));
  }

  public static SettingsResult load(ConfigurationSource source) {
    var findings = new Findings();
    var result = result(source.read(findings), findings);
    return result instanceof Invalid(var problems, var warnings) && source.hasVariables()
        ? new Invalid(problems.stream().map(SettingsLoader::orVariable).toList(), warnings)
        : result;
  }

  /** As {@link #load}, for YAML text and without environment variables. */
  public static SettingsResult parse(String yaml) {
    var findings = new Findings();
    return result(YamlDocument.parse(yaml, findings), findings);
  }

  /**
   * Reads the roles from the file of a member of another cluster. Nothing else in it has to be
   * valid, but only then can rotated passwords be found.
   *
   * @param scope of the new cluster, which must differ
   */
  public static Map<Account, Credentials> rolesOfSource(
      Path file, String scope, Findings findings) {
    var source = new ConfigurationSource(Optional.of(file), Map.of());
    var root = source.read(findings).map(it -> new Section("", it, findings));
    root.filter(it -> it.textAt("scope").equals(Optional.of(scope)))
        .ifPresent(it -> it.problem("scope", "Give the new cluster another name than its source."));
    return load(source) instanceof Loaded(var settings, _) && settings.postgresql().isPresent()
        ? RotatedSettings.roles(settings)
        : root.map(it -> AuthenticationSection.read(it.sectionOrEmpty("postgresql")))
            .orElse(Map.of());
  }

  private static SettingsResult result(Optional<Mapping> document, Findings findings) {
    return document
        .map(it -> new Section("", it, findings))
        .flatMap(it -> settings(it, findings))
        .map(it -> RotatedSettings.load(it, findings::warn))
        .<SettingsResult>map(found -> new Loaded(found, findings.warnings()))
        .orElseGet(() -> new Invalid(findings.problems(), findings.warnings()));
  }

  /** For a missing key, also suggests the environment variable that sets it. */
  private static Problem orVariable(Problem problem) {
    return problem.value().equals(Problem.MISSING)
        ? KnownVariables.of(problem.path())
            .map(it -> problem.or("Or set %s.".formatted(it.name())))
            .orElse(problem)
        : problem;
  }

  /** Reads the member name, which Spilo puts under {@code postgresql}. */
  private static Optional<NodeId> name(Section root) {
    var inPostgres = root.value("name").isEmpty() && root.at("postgresql.name").isPresent();
    var place = inPostgres ? root.sectionOrEmpty("postgresql") : root;
    root.mentions("name");
    var name =
        place
            .required("name", NAME)
            .filter(text -> text.chars().noneMatch(Character::isISOControl))
            .map(NodeId::new);
    if (place.value("name").isPresent() && name.isEmpty()) {
      place.problem("name", NAME);
    }
    return name;
  }

  static Optional<AgentSettings> settings(Section root, Findings findings) {
    var byEtcd = EtcdSection.isInUse(root);
    var name = name(root);
    var scope =
        root.required("scope", "Specify the cluster name. It must be the same on all members.");
    var restApi = new RestApiSection(root, findings);
    var postgres = root.section("postgresql").map(s -> new PostgresSection(s, findings));
    if (root.mentions("postgresql") && root.value("postgresql").isEmpty()) {
      root.missing(
          "postgresql",
          "Complete the section, or remove the key if this member is a witness without"
              + " PostgreSQL.");
    }
    var cluster =
        new ClusterSection(root, scope, name, restApi.connectAddress, postgres, byEtcd, findings);
    var store = byEtcd ? EtcdSection.read(root, scope) : Optional.<EtcdSettings>empty();
    var bootstrap =
        new BootstrapSection(root, postgres.flatMap(it -> it.dataDir), byEtcd, findings);
    var scripts = ScriptKeys.read(root);
    var tags = TagsSection.read(root, findings);
    name.ifPresent(
        it -> TagsSection.checkSource(tags, it, byEtcd ? Set.of() : cluster.names(), findings));
    var watchdog = WatchdogSection.read(root, findings);
    var pgBouncer = PgBouncerSection.read(root, postgres.isPresent());
    var virtualIps = VirtualIpKey.read(root, restApi, postgres, cluster, findings);
    var log = LogSection.read(root);
    if (root.at("consul.register_service").flatMap(YamlValue::toJson).equals(Optional.of(true))) {
      findings.unused("consul.register_service", IgnoredKeys.DISCOVERY);
    }
    // The ctl section configures the command line client.
    root.known("ctl", "section");
    if (root.at("ctl").filter(Mapping.class::isInstance).isPresent()) {
      var ctl = root.sectionOrEmpty("ctl");
      List.of("authentication", "insecure", "cacert", "certfile", "keyfile", "keyfile_password")
          .forEach(ctl::mentions);
      ctl.finish(Map.of());
    }
    root.finish(IgnoredKeys.ROOT);
    new AddressRules(restApi, postgres, cluster, findings).check();
    if (postgres.isPresent() && bootstrap.dynamic().synchronous().mode() != SyncMode.OFF) {
      name.filter(it -> !IncarnationName.canName(it))
          .ifPresent(_ -> root.problem("name", SynchronousKeys.BAD_NAME));
    }
    var postgresql = postgres.flatMap(it -> cluster.dataDir.flatMap(it::settings));
    postgresql.ifPresent(
        local -> EffectiveParameters.warnings(bootstrap.dynamic(), local).forEach(findings::warn));
    if (findings.hasProblems()) {
      return Optional.empty();
    }
    return Optional.of(
        new AgentSettings(
            name.orElseThrow(),
            scope.orElseThrow(),
            cluster.settings(),
            store,
            restApi.settings(),
            postgresql,
            bootstrap.settings(),
            scripts,
            tags,
            watchdog,
            pgBouncer,
            virtualIps,
            log,
            findings.unused()));
  }
}
