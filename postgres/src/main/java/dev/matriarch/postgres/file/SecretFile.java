package dev.matriarch.postgres.file;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.password.AcceptedPasswords;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A temporary file with a password for one run of a PostgreSQL program. It has a unique name and
 * mode 0600, and belongs to the user that runs the program.
 */
public record SecretFile(Path path) implements AutoCloseable {
  public static final String PREFIX = "secret-";

  /** A glob for these files. It is exact, because leftover programs that use a match are killed. */
  public static final String NAMES = PREFIX + "????????-????-????-????-????????????";

  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  /** Whether the file is from this process and still needed. */
  public static boolean isOpen(Path file) {
    return OPEN.contains(file);
  }

  /**
   * Creates the file.
   *
   * @param agentDir the agent's own directory, which PostgreSQL's user can traverse
   */
  public static SecretFile of(Path agentDir, String text, Optional<String> osUser)
      throws IOException {
    var secret = new SecretFile(agentDir.resolve(PREFIX + UUID.randomUUID()));
    OPEN.add(secret.path);
    try {
      AtomicWriter.at(secret.path).ownedBy(OsUser.fileOwner(osUser)).writeInPlace(text);
      return secret;
    } catch (IOException e) {
      secret.close();
      throw e;
    }
  }

  /**
   * A password file in libpq's form (documentation, "The Password File"): for one server and any of
   * its databases. Without a password it holds nothing.
   */
  public static SecretFile passFile(
      Path agentDir, Endpoint server, Credentials credentials, Optional<String> osUser)
      throws IOException {
    var line =
        AcceptedPasswords.at(server, credentials)
            .map(password ->
                new PgPass.Entry(
                        server.host(),
                        Integer.toString(server.port()),
                        "*",
                        credentials.username(),
                        password)
                    .format());
    return of(agentDir, line.orElse("") + "\n", osUser);
  }

  @Override
  public void close() throws IOException {
    OPEN.remove(path);
    Files.deleteIfExists(path);
  }
}
