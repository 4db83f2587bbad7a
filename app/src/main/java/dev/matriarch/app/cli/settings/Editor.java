package dev.matriarch.app.cli.settings;

import dev.matriarch.app.cli.client.CliFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The operator's editor.
 *
 * @param command as a shell takes it; the file follows
 */
public record Editor(String command) {
  private static final String USUAL = "$(command -v editor || echo vi)";

  /** That of {@code EDITOR} or {@code VISUAL}, else the usual one of the host. */
  public static Editor of(Map<String, String> environment) {
    return new Editor(
        Stream.of("EDITOR", "VISUAL")
            .map(it -> environment.getOrDefault(it, ""))
            .filter(it -> !it.isBlank())
            .findFirst()
            .orElse(USUAL));
  }

  /**
   * Returns when the editor has ended.
   *
   * @throws CliFailure when it did not end well
   */
  public void edit(Path file) {
    try {
      var status =
          new ProcessBuilder("sh", "-c", command + " \"$1\"", "sh", file.toString())
              .inheritIO()
              .start()
              .waitFor();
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
