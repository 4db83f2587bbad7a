package dev.matriarch.app.generate;

import dev.matriarch.app.cli.client.CliFailure;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** Writes a generated configuration. */
public final class GeneratedFile {
  private GeneratedFile() {}

  /**
   * Prints the text, or writes it to a new file that only this user can read.
   *
   * @throws CliFailure when the file exists or cannot be written
   */
  public static void write(String text, Optional<Path> file, PrintWriter out) {
    if (file.isEmpty()) {
      out.print(text);
      out.flush();
      return;
    }
    var path = file.get().toAbsolutePath();
    var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    try {
      Files.createDirectories(path.resolveSibling("."));
      Files.createFile(path, mode);
      Files.writeString(path, text);
    } catch (FileAlreadyExistsException e) {
      throw new CliFailure(path + " already exists. Specify another file, or move it away.");
    } catch (IOException e) {
      throw new CliFailure("could not write %s: %s".formatted(path, e));
    }
  }
}
