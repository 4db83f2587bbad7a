package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.matriarch.app.cli.settings.Editor;
import dev.matriarch.app.cli.settings.SettingsDialog;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.golden.Golden;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code show-config} and {@code edit-config} against a real HTTP server. */
final class EditConfigTest {
  private static final String SETTINGS =
      "{\"ttl\":30,\"postgresql\":{\"parameters\":{\"work_mem\":\"4MB\"}},\"loop_wait\":10}";
  private static final String VERSION =
      SettingsChange.version(
          Map.of(
              "ttl",
              30,
              "postgresql",
              Map.of("parameters", Map.of("work_mem", "4MB")),
              "loop_wait",
              10));

  @TempDir private Path folder = Path.of("");
  private final InputStream terminal = System.in;
  private final StringWriter told = new StringWriter();

  @AfterEach
  void giveTheTerminalBack() {
    System.setIn(terminal);
  }

  private static RecordedAgent agent(String answer) throws IOException {
    return RecordedAgent.start(
        Map.of(
            "/cluster",
            Golden.read("cluster-unpaused.json"),
            "/config",
            SETTINGS,
            "PUT /config",
            answer));
  }

  private static Invoked run(RecordedAgent agent, String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--url", agent.url()));
    return Invoked.run(all.toArray(String[]::new));
  }

  private static void type(String text) {
    System.setIn(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }

  private void edit(RecordedAgent agent, String editor) {
    try (var agents = new AgentClient(List.of(URI.create(agent.url())))) {
      var settings = TargetCluster.settings(agents, List.of("main"));
      new SettingsDialog(
              agents, Dialect.MATRIARCH, new PrintWriter(told, true), settings, false, true)
          .edit(new Editor(editor));
    }
  }

  @Test
  void theSettingsAreShownAsYaml() throws IOException {
    try (var agent = agent("");
        var young = RecordedAgent.start(Map.of("/cluster", Golden.read("cluster-unpaused.json")))) {
      assertThat(run(agent, "show-config").out())
          .isEqualTo(
              """
              loop_wait: 10
              postgresql:
                parameters:
                  work_mem: 4MB
              ttl: 30
              """);
      assertThat(run(young, "show-config").err())
          .startsWith("Error: could not read the dynamic configuration of cluster main");
      assertThat(run(agent, "show-config", "other").status()).isEqualTo(1);
    }
  }

  @Test
  void aChangeIsShownAskedForAndMade() throws IOException {
    try (var agent = agent("{}")) {
      type("y\n");
      var invoked = run(agent, "edit-config", "-s", "ttl=20", "-p", "work_mem=null");

      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out())
          .isEqualTo(
              """
               loop_wait: 10
              -postgresql:
              -  parameters:
              -    work_mem: 4MB
              -ttl: 30
              +ttl: 20
              Apply these changes? [y/N]: Configuration changed
              """);
      assertThat(agent.posted())
          .containsExactly("/config?expected=%s {\"ttl\":20,\"loop_wait\":10}".formatted(VERSION));
    }
  }

  @Test
  void nothingIsWrittenWithoutAChangeOrAYes() throws IOException {
    try (var agent = agent("{}")) {
      assertThat(run(agent, "edit-config", "-s", "ttl=30").out()).isEqualTo("Not changed\n");
      type("n\n");
      var refused = run(agent, "edit-config", "-q", "-s", "ttl=20");
      assertThat(refused.out()).isEqualTo("Apply these changes? [y/N]: ");
      assertThat(refused.err()).startsWith("Error: Aborting, nothing was changed");
      assertThat(run(agent, "edit-config", "-s", "ttl").status()).isEqualTo(2);
      assertThat(agent.posted()).isEmpty();
    }
  }

  @Test
  void aFileIsMergedOrReplacesAll() throws IOException {
    var file = Files.writeString(folder.resolve("new.yml"), "ttl: null\nloop_wait: 5\n");
    try (var agent = agent("{}")) {
      run(agent, "edit-config", "--force", "--apply", file.toString());
      type("ttl: 60\n");
      run(agent, "edit-config", "--force", "--replace", "-", "-s", "loop_wait=7");

      assertThat(agent.posted())
          .containsExactly(
              "/config?expected=%s {\"postgresql\":{\"parameters\":{\"work_mem\":\"4MB\"}},\"loop_wait\":5}"
                  .formatted(VERSION),
              "/config?expected=%s {\"ttl\":60,\"loop_wait\":7}".formatted(VERSION));
      Files.writeString(file, "ttl: [");
      assertThat(run(agent, "edit-config", "--force", "--apply", file.toString()).err())
          .startsWith("Error: %s: The file is not valid YAML at line 1, column 7".formatted(file));
      assertThat(run(agent, "edit-config", "--apply", "/nowhere.yml").err())
          .startsWith("Error: could not read /nowhere.yml");
    }
  }

  @Test
  void theEditedConfigurationIsApplied() throws IOException {
    try (var agent = agent("{}")) {
      edit(agent, "sed -i 's/30/20/'");
      edit(agent, "true");

      assertThat(told.toString()).contains("-ttl: 30", "+ttl: 20", "Configuration changed");
      assertThat(told.toString().strip()).endsWith("Not changed");
      assertThat(agent.posted()).hasSize(1);
    }
  }

  @Test
  void theEditedFileIsKeptWhenTheChangeIsRefused() throws IOException {
    for (var answer :
        List.of(
            "400 ttl must be above 0",
            "409 the settings have been changed meanwhile; look at them again")) {
      try (var agent = agent(answer)) {
        assertThat(kept(agent, "sed -i 's/30/-1/'", answer.substring(4))).contains("ttl: -1");
      }
    }
    try (var agent = agent("{}")) {
      assertThat(kept(agent, "sed -i 's/30/[/'", "The file is not valid YAML at line 6"))
          .contains("ttl: [");
      assertThat(kept(agent, "f() { echo 'ttl: 1' >\"$1\"; return 3; }; f", "status 3"))
          .isEqualTo("ttl: 1\n");
      assertThatThrownBy(() -> edit(agent, "false")).hasMessageNotContaining("is kept");
      assertThat(agent.posted()).isEmpty();
    }
  }

  /** The text in the file that the message names. */
  private String kept(RecordedAgent agent, String editor, String why) throws IOException {
    var failure = catchThrowableOfType(CliFailure.class, () -> edit(agent, editor));
    assertThat(failure).hasMessageContaining(why).hasMessageContaining("Your changes were saved");
    var file = Path.of(failure.toString().replaceFirst("(?s).*--replace (\\S+)`.*", "$1"));
    var text = Files.readString(file);
    Files.delete(file);
    return text;
  }

  @Test
  void theEditorIsTheOperators() {
    assertThat(Editor.of(Map.of("EDITOR", "nano", "VISUAL", "code -w")).command())
        .isEqualTo("nano");
    assertThat(Editor.of(Map.of("EDITOR", "", "VISUAL", "code -w")).command()).isEqualTo("code -w");
    assertThat(Editor.of(Map.of()).command()).contains("editor", "vi");
  }

  @Test
  void aSettingWithoutEffectIsStoredWithAWarning() throws IOException {
    try (var agent = agent("{}")) {
      assertThat(run(agent, "edit-config", "--force", "-s", "failsafe_mode=true").out())
          .contains("warning: failsafe_mode has no effect: this cluster does not use etcd")
          .endsWith("Configuration changed\n");
    }
  }
}
