package dev.matriarch.app.cli.settings;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.BareSlots;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.conf.PlainHbaLines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code edit-config}: changes the dynamic configuration. */
@Command(
    name = "edit-config",
    description = "Change the dynamic configuration. Without options, opens it in an editor.")
public final class EditConfigCommand extends ChangeCommand {

  @Mixin private final Consent consent = new Consent();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = {"-s", "--set"},
      paramLabel = "KEY=VALUE",
      description = "Set a key, such as postgresql.use_slots=true. The value null removes the key.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = {"-p", "--pg"},
      paramLabel = "NAME=VALUE",
      description =
          "Set a PostgreSQL parameter, such as work_mem=8MB. The value null removes the parameter.")
  private Map<String, String> parameters = new LinkedHashMap<>();

  @Option(
      names = "--apply",
      paramLabel = "FILE",
      description = "Merge a YAML file into the dynamic configuration (- for standard input).")
  private Optional<String> applied = Optional.empty();

  @Option(
      names = "--replace",
      paramLabel = "FILE",
      description = "Replace the dynamic configuration with a YAML file (- for standard input).")
  private Optional<String> replacing = Optional.empty();

  @Option(
      names = "--hostssl",
      description = "Require TLS from other hosts: change their host lines in pg_hba to hostssl.")
  private boolean hostssl;

  @Option(
      names = {"-q", "--quiet"},
      description = "Do not show the diff.")
  private boolean quiet;

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var current = TargetCluster.settings(agents, clusterName.scopes());
      var dialog = new SettingsDialog(agents, dialect(), out(), current, quiet, consent.isForced());
      var isPiped = applied.equals(Optional.of("-")) || replacing.equals(Optional.of("-"));
      if (!hostssl
          && settings.isEmpty()
          && parameters.isEmpty()
          && applied.isEmpty()
          && replacing.isEmpty()) {
        dialog.edit(Editor.of(System.getenv()));
      } else if (isPiped && !consent.isForced() && dialect().isPatroni()) {
        if (dialog.show(changed(current))) {
          out().println("Use --force option to apply changes");
        }
      } else {
        dialog.change(changed(current));
      }
    }
    return 0;
  }

  /** Applies the files first, so that {@code -s} and {@code -p} override them. */
  private Map<String, Object> changed(Map<String, Object> current) {
    var changed = replacing.map(it -> BareSlots.patched(Map.of(), read(it))).orElse(current);
    if (applied.isPresent()) {
      changed = BareSlots.patched(changed, read(applied.get()));
    }
    for (var setting : settings.entrySet()) {
      changed = OneSetting.of(setting.getKey(), setting.getValue()).in(changed);
    }
    for (var parameter : parameters.entrySet()) {
      changed = OneSetting.parameter(parameter.getKey(), parameter.getValue()).in(changed);
    }
    return hostssl ? requiringTls(changed) : changed;
  }

  private static Map<String, Object> requiringTls(Map<String, Object> config) {
    var lines = DynamicSettingsReader.read(config).settings().pgHba();
    if (lines.isEmpty()) {
      throw new CliFailure(
          "--hostssl: the dynamic configuration has no postgresql.pg_hba. Change the members' files"
              + " instead.");
    }
    return new OneSetting(
            List.of("postgresql", "pg_hba"), Optional.of(PlainHbaLines.requiringTls(lines)))
        .in(config);
  }

  private static Map<String, @Nullable Object> read(String file) {
    try {
      return file.equals("-")
          ? SettingsText.read(
              "standard input", new String(System.in.readAllBytes(), StandardCharsets.UTF_8))
          : SettingsText.read(file, RootAccess.readString(Path.of(file)));
    } catch (IOException failure) {
      throw new CliFailure("could not read " + file + ": " + failure);
    }
  }
}
