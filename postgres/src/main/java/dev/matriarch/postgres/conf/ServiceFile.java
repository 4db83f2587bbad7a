package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.UpstreamSettingText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The libpq service file that holds a standby's application names (PostgreSQL documentation, "The
 * Connection Service File"). Only the postmaster's environment refers to it, so a copy of the data
 * directory cannot use these names, not even on the same host.
 *
 * <p>It hides the service file that the server would otherwise read, for example for {@code
 * postgres_fdw}, and therefore ends with a copy of that file.
 *
 * @param dataDir its owner owns the file
 */
public record ServiceFile(Path file, Path dataDir) {
  public static final String NAME = "pg_service.conf";
  public static final String VARIABLE = "PGSERVICEFILE";

  /** Ends the last of the agent's services, whatever the copied text begins with. */
  private static final String END = "[matriarch-end]\n";

  /** libpq 13 rejects a file with a line of 255 bytes. */
  private static final int NAME_BYTES_MAX = 200;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Object WRITING = new Object();

  public ServiceFile {
    file = file.toAbsolutePath();
  }

  /** Whether libpq would read the name back unchanged. The format has no quoting. */
  public static boolean canHold(String name) {
    return name.equals(name.strip())
        && name.chars().noneMatch(Character::isISOControl)
        && name.getBytes(UTF_8).length <= NAME_BYTES_MAX;
  }

  /** What the postmaster needs in its environment. */
  public Map<String, String> environment() {
    return Map.of(VARIABLE, file.toString());
  }

  /** Whether this postmaster was started with the {@link #environment}. */
  public boolean isReadBy(ProcessId postmaster) {
    var entry = "\0" + bytewise(VARIABLE + "=" + file) + "\0";
    return postmaster.read("environ").filter(it -> ("\0" + it).contains(entry)).isPresent();
  }

  /** Defines a service for each of these names, and for no other. */
  public void define(List<String> names) throws IOException {
    var text = new StringBuilder("# Do not edit: Matriarch writes this file.\n");
    for (var name : names) {
      text.append("[%s]\napplication_name=%s\n".formatted(UpstreamSettingText.service(name), name));
    }
    synchronized (WRITING) {
      write(bytewise(text.toString()), read().copy());
    }
  }

  /**
   * Copies the file that the user's server would read without this one, if that has changed.
   *
   * @param inherited the agent's environment
   */
  public void copyOwnOf(OsUser user, Map<String, String> inherited) throws IOException {
    var home =
        user.switchTo().isEmpty() && inherited.containsKey("HOME")
            ? Optional.ofNullable(inherited.get("HOME")).map(Path::of)
            : user.home();
    var own =
        Optional.ofNullable(inherited.get(VARIABLE))
            .map(dataDir::resolve)
            .filter(it -> !it.equals(file))
            .or(() -> home.map(it -> it.resolve(".pg_service.conf")))
            .filter(Files::isRegularFile);
    var copy = "";
    if (own.isPresent()) {
      // The time of the last change of any kind, which includes the permissions.
      var changed = Files.getAttribute(own.get(), "unix:ctime");
      var heading = bytewise("# A copy of %s as of %s\n".formatted(own.get(), changed));
      if (read().copy().startsWith(heading)) {
        return;
      }
      copy = heading + readAs(user, own.get());
    }
    synchronized (WRITING) {
      write(read().services(), copy);
    }
  }

  /** Whether the user can reach the file, whose directory may be private to root. */
  public boolean isReadableFor(OsUser user) throws IOException {
    for (var at = file.toRealPath().getParent(); at != null; at = at.getParent()) {
      if (user.switchTo().isPresent()
          && !Files.getPosixFilePermissions(at).contains(PosixFilePermission.OTHERS_EXECUTE)) {
        var test = PgCommand.of(user.switchTo(), List.of("test", "-r", file.toString()));
        return test.runToSuccess(TIMEOUT) instanceof Outcome.Done;
      }
    }
    return true;
  }

  /** With the user's rights, because it may be a link to a file that only root can read. */
  private static String readAs(OsUser user, Path own) throws IOException {
    var command = PgCommand.of(user.switchTo(), List.of("base64", "--", own.toString()));
    return switch (command.run(TIMEOUT)) {
      case PgCommand.Result.Exited(var code, var stdout, _) ->
          code == 0 ? new String(Base64.getMimeDecoder().decode(stdout), ISO_8859_1) : "";
      case PgCommand.Result.TimedOut _ -> throw new IOException("reading " + own + " timed out");
      case PgCommand.Result.NotRun(var reason) -> throw new IOException(reason);
    };
  }

  /** Both have one character for each byte, as they may be in any encoding. */
  private record Parts(String services, String copy) {}

  private Parts read() throws IOException {
    try {
      var text = Files.readString(file, ISO_8859_1);
      var end = ("\n" + text).indexOf("\n" + END);
      return end < 0
          ? new Parts("", "")
          : new Parts(text.substring(0, end), text.substring(end + END.length()));
    } catch (NoSuchFileException _) {
      return new Parts("", "");
    }
  }

  @GuardedBy("WRITING")
  private void write(String services, String copy) throws IOException {
    OwnedFile.replacePrivate(file, (services + END + copy).getBytes(ISO_8859_1), dataDir);
  }

  private static String bytewise(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }
}
