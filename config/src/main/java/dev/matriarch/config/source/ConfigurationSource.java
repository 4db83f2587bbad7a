package dev.matriarch.config.source;

import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Origin;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The source of an agent's configuration. Environment variables override files.
 *
 * @param path a file, or a directory whose files are merged; absent to use only the environment
 * @param environment the whole environment of the process
 */
public record ConfigurationSource(Optional<Path> path, Map<String, String> environment) {
  public ConfigurationSource {
    environment = Map.copyOf(environment);
  }

  /** Uses the environment of this process. */
  public static ConfigurationSource of(Optional<Path> path) {
    return new ConfigurationSource(path, System.getenv());
  }

  /** Whether there is anything to read. */
  public boolean isNamed() {
    var variables = new Environment(environment);
    return path.isPresent()
        || variables.configuration().isPresent()
        || !variables.known().isEmpty();
  }

  /**
   * Whether environment variables for single keys apply. They do not if {@code
   * PATRONI_CONFIGURATION} is used.
   */
  public boolean hasVariables() {
    return path.isPresent() || new Environment(environment).configuration().isEmpty();
  }

  /**
   * Reads and merges all sources. On failure, returns empty and adds the reason to the findings.
   */
  public Optional<Mapping> read(Findings findings) {
    var variables = new Environment(environment);
    var configuration = variables.configuration();
    if (path.isPresent()) {
      configuration.ifPresent(_ ->
          Environment.warnOfUseless(
              List.of(KnownVariables.CONFIGURATION),
              "the specified configuration file takes precedence",
              findings));
      return YamlFiles.read(path.get(), findings).map(it -> variables.over(it, findings));
    }
    if (configuration.isPresent()) {
      Environment.warnOfUseless(
          variables.known(),
          KnownVariables.CONFIGURATION + " contains the entire configuration",
          findings);
      return whole(configuration.get(), findings);
    }
    if (!isNamed()) {
      findings.problem(
          "",
          "",
          "No configuration was found. Specify a file, or set environment variables, starting"
              + " with PATRONI_SCOPE and PATRONI_NAME.",
          0);
      return Optional.empty();
    }
    return Optional.of(variables.over(new Mapping(Map.of(), 0), findings));
  }

  private static Optional<Mapping> whole(String text, Findings findings) {
    var origin = Origin.file(KnownVariables.CONFIGURATION);
    findings.reading(Optional.of(origin));
    var document = YamlDocument.parse(text, findings);
    findings.reading(Optional.empty());
    document.ifPresent(it -> findings.origins().put("", it, origin));
    return document;
  }

  /** The name of the source in messages. */
  @Override
  public String toString() {
    return path.map(Path::toString)
        .orElseGet(() ->
            new Environment(environment).configuration().isPresent()
                ? KnownVariables.CONFIGURATION
                : "the environment");
  }
}
