package dev.matriarch.config;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Problem;
import java.util.List;

/** The result of loading a configuration. */
public sealed interface SettingsResult {

  /** Sentences for the operator, the most important first; none keeps the agent from starting. */
  List<String> warnings();

  /** The agent can start. */
  record Loaded(AgentSettings settings, List<String> warnings) implements SettingsResult {
    public Loaded {
      warnings = List.copyOf(warnings);
    }
  }

  /**
   * The agent cannot start.
   *
   * @param problems all of them, never empty
   */
  record Invalid(List<Problem> problems, List<String> warnings) implements SettingsResult {
    public Invalid {
      problems = List.copyOf(problems);
      warnings = List.copyOf(warnings);
    }
  }
}
