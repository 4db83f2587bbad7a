package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/** The keys of the backup repository. They are only in files on the members' hosts. */
public final class S3Keys {
  /** Its name in a member's folder, and in {@code /etc/matriarch}. */
  public static final String FILE = "s3-keys.conf";

  private static final Pattern PAIR = Pattern.compile("([!-~]+?):([!-~]+)");

  @Option(
      names = "--s3-key-file",
      paramLabel = "FILE",
      description = "A file with the line ACCESS_KEY:SECRET_KEY, for backups in S3.")
  private Optional<Path> file = Optional.empty();

  private Optional<String> options = Optional.empty();

  public boolean isGiven() {
    return file.isPresent();
  }

  /** Reads the file, which may be a pipe, and returns the keys as options of pgBackRest. */
  public Optional<String> options() {
    options = options.or(this::read);
    return options;
  }

  private Optional<String> read() {
    return file.map(it -> {
      var pair = PAIR.matcher(PrivateFiles.read(it).replace("\uFEFF", "").strip());
      if (!pair.matches()) {
        throw new CliFailure(
            "--s3-key-file: %s must have one line of the form ACCESS_KEY:SECRET_KEY."
                .formatted(it));
      }
      return "[global]\nrepo1-s3-key=%s\nrepo1-s3-key-secret=%s\n"
          .formatted(pair.group(1), pair.group(2));
    });
  }
}
