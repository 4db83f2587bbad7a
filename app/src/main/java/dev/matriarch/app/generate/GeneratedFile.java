package dev.matriarch.app.generate;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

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
      RootAccess.createDirectory(path.resolveSibling(""), "rwxr-xr-x");
      var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      try (var directory = RootAccess.directory(path.resolveSibling(""));
          var created =
              Channels.newOutputStream(
                  directory.newByteChannel(path.getFileName(), options, mode))) {
        created.write(text.getBytes(StandardCharsets.UTF_8));
      }
    } catch (FileAlreadyExistsException e) {
      throw new CliFailure(path + " already exists. Specify another file, or move it away.");
    } catch (IOException e) {
      throw new CliFailure("could not write %s: %s".formatted(path, FileFailure.reason(e)));
    }
  }
}
