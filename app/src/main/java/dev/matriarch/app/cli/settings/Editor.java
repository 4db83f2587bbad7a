package dev.matriarch.app.cli.settings;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.program.ProgramRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The operator's editor.
 *
 * @param command a shell command, to which the file name is appended
 */
public record Editor(String command) {
  private static final String USUAL = "$(command -v editor || echo vi)";

  /** Uses {@code EDITOR}, else {@code VISUAL}, else the host's default editor. */
  public static Editor of(Map<String, String> environment) {
    return new Editor(
        Stream.of("EDITOR", "VISUAL")
            .map(it -> environment.getOrDefault(it, ""))
            .filter(it -> !it.isBlank())
            .findFirst()
            .orElse(USUAL));
  }

  /**
   * Blocks until the editor exits.
   *
   * @throws CliFailure if it fails
   */
  public void edit(Path file) {
    try {
      var status =
          ProgramRun.onTerminal(List.of("sh", "-c", command + " \"$1\"", "sh", file.toString()));
      if (status != 0) {
        throw new CliFailure(
            "the editor exited with status %d; nothing was changed. Set EDITOR to use another editor."
                .formatted(status));
      }
    } catch (IOException failure) {
      throw new CliFailure("could not start the editor: " + failure);
    } catch (InterruptedException stop) {
      throw CliFailure.interrupted();
    }
  }
}
