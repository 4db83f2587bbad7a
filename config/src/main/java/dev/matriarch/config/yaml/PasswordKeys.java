package dev.matriarch.config.yaml;

import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Reads a section's {@code password}, or the file that its {@code password_file} names. */
public final class PasswordKeys {
  public static final String FILE = "password_file";

  private static final String LITERAL = "password";
  private static final int BYTES_MAX = 4096;

  private PasswordKeys() {}

  /** Empty if neither key is set, or if a problem was recorded. */
  public static Optional<String> read(Section section) {
    var literal = section.word(LITERAL);
    var file = section.path(FILE);
    if (file.isEmpty()) {
      return literal;
    }
    return literal.isPresent()
        ? refuse(section, "Specify either password or password_file, not both.")
        : content(section, file.get());
  }

  private static Optional<String> content(Section section, Path file) {
    try {
      // A pipe could block the agent, and could not be read again at a reload.
      if (!Files.isRegularFile(file) || Files.size(file) > BYTES_MAX) {
        return refuse(
            section,
            "Specify an accessible regular file of at most %d bytes.".formatted(BYTES_MAX));
      }
      var password = RootAccess.readString(file).replaceAll("\\A\\x{FEFF}|[\\r\\n]+\\z", "");
      return password.isBlank() || password.chars().anyMatch(Character::isISOControl)
          ? refuse(section, "The file must contain one line of UTF-8 text, the password.")
          : Optional.of(password);
    } catch (CharacterCodingException _) {
      return refuse(section, "Save the file as UTF-8.");
    } catch (IOException _) {
      return refuse(section, "The file is not readable by this user.");
    }
  }

  private static Optional<String> refuse(Section section, String advice) {
    section.problem(FILE, advice);
    return Optional.empty();
  }
}
