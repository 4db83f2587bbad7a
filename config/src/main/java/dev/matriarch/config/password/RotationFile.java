package dev.matriarch.config.password;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.password.Rotations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** {@code passwords.json} in the agent's directory. It exists once a password was rotated. */
public record RotationFile(Path path) {
  public static RotationFile in(Path agentDir) {
    return new RotationFile(agentDir.resolve("passwords.json"));
  }

  /**
   * Returns no rotations if the file does not exist.
   *
   * @throws IOException with a message for the operator, which never quotes the file
   */
  public Rotations read() throws IOException {
    if (!Files.exists(path)) {
      return Rotations.NONE;
    }
    try {
      return Optional.ofNullable(
              PlainJson.EXTENSIBLE.readValue(RootAccess.read(path), Rotations.class))
          .orElseThrow(IOException::new);
    } catch (IOException _) {
      throw new IOException(
          "could not read the rotated passwords in %s: %s"
              .formatted(
                  path,
                  Files.isReadable(path)
                      ? "the file is damaged. Restart the agent, which gets them from the other"
                          + " members."
                      : "permission denied. Run the command as root or as the agent's user."));
    }
  }

  public static String text(Rotations rotations) throws IOException {
    return PlainJson.MAPPER.writeValueAsString(rotations) + "\n";
  }
}
