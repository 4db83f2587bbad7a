package dev.matriarch.app.cli.settings;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.doctor.ServerTlsChecks;
import dev.matriarch.config.dynamic.BareSlots;
import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.dynamic.SettingsReview;
import dev.matriarch.config.dynamic.SettingsRisks;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Shows a change of the dynamic configuration as a diff, asks for confirmation, and applies it.
 *
 * @param current the configuration on which the change is based
 * @param quiet omits the diff
 * @param force skips the confirmation
 */
public record SettingsDialog(
    AgentClient agents,
    Dialect dialect,
    PrintWriter out,
    Map<String, Object> current,
    boolean quiet,
    boolean force) {

  /**
   * Opens the configuration in an editor. If applying the edits fails, the edited file is kept.
   *
   * @throws CliFailure if the editor or the change fails
   */
  public void edit(Editor editor) {
    var text = SettingsText.write(current);
    try {
      var file = Files.createTempFile("matriarch-settings-", ".yml");
      Files.writeString(file, text);
      try {
        editor.edit(file);
        var written = SettingsText.read("the edited configuration", Files.readString(file));
        change(BareSlots.patched(Map.of(), written));
      } catch (CliFailure failure) {
        if (!Files.readString(file).equals(text)) {
          throw keeping(file, failure);
        }
        Files.delete(file);
        throw failure;
      }
      Files.delete(file);
    } catch (IOException failure) {
      throw new CliFailure("could not edit the temporary file: " + failure);
    }
  }

  private static CliFailure keeping(Path file, CliFailure failure) {
    return new CliFailure(
        "%s%nYour changes were saved. To apply them, run `matriarch edit-config --replace %s`"
            .formatted(failure.getMessage(), file));
  }

  /**
   * Replaces the configuration with {@code wanted}.
   *
   * @throws CliFailure if the operator declines or the agents reject it
   */
  public void change(Map<String, Object> wanted) {
    if (!show(wanted)) {
      return;
    }
    var review = MemberReview.of(current, wanted);
    requireCurrentAgents(review);
    requireVerifiableServers(review);
    if (!dialect.isPatroni()) {
      SettingsReview.withoutEffect(current, wanted, this::usesEtcd)
          .forEach(it -> out.println("warning: " + it));
      SettingsRisks.added(current, wanted).forEach(it -> out.println("warning: " + it));
    }
    if (!force && !new Prompt(out).confirm("Apply these changes?")) {
      if (dialect.isPatroni()) {
        return;
      }
      throw new CliFailure("Aborting, nothing was changed");
    }
    var reply = agents.configure(wanted, SettingsChange.version(current));
    switch (reply.status()) {
      case 200 -> out.println("Configuration changed");
      case 400 -> throw new CliFailure("the configuration was rejected:\n" + reply.text());
      default -> throw new CliFailure("%s (status %d)".formatted(reply.text(), reply.status()));
    }
    if (review.needsRoot()) {
      out.println("Now run as root on each member with PostgreSQL: matriarch install");
    }
  }

  /** A leader with Patroni or 0.6.0 would store the keys as those of another tool. */
  private void requireCurrentAgents(MemberReview review) {
    if (review.newKeys().isEmpty()) {
      return;
    }
    for (var member : agents.cluster().members()) {
      var refusal =
          review.olderAgent(
              member.name(), !member.isUnreachable(), member.configVersion().orElse(0));
      if (refusal.isPresent()) {
        throw new CliFailure(refusal.get());
      }
    }
  }

  /** The leader can try the logins only from its own host. */
  private void requireVerifiableServers(MemberReview review) {
    if (review.after().security().verifyServers() && !review.before().security().verifyServers()) {
      var obstacles = ServerTlsChecks.obstacles(agents);
      if (!obstacles.isEmpty()) {
        throw new CliFailure(
            "security.verify_servers cannot be turned on:\n"
                + SettingsChange.Invalid.of(obstacles).why());
      }
    }
  }

  /** Prints the difference; false if there is none. */
  boolean show(Map<String, Object> wanted) {
    var differences = LineDiff.of(SettingsText.write(current), SettingsText.write(wanted));
    if (differences.isEmpty() && !(quiet && dialect.isPatroni())) {
      out.println("Not changed");
    }
    if (!quiet) {
      differences.forEach(out::println);
    }
    return !differences.isEmpty();
  }

  /** Only an agent whose lease is in etcd has this field. */
  private boolean usesEtcd() {
    return agents.cluster().members().stream()
        .filter(it -> !it.isUnreachable())
        .flatMap(it -> agents.status(it).stream())
        .anyMatch(it -> !it.matriarch().isEmpty());
  }
}
