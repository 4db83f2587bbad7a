package dev.matriarch.postgres.process;

import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Validates parameters with {@code postgres -C} in a temporary directory. An unknown name or an
 * invalid value would keep a server from starting, and a running one from reloading its
 * configuration.
 */
public record ParameterTrial(PgBinaries binaries) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final String FILE = "postgresql.conf";

  /** Overrides the tested parameters, so that messages go to stderr in English without a prefix. */
  static final Map<String, String> PLAIN_MESSAGES =
      Map.of(
          "lc_messages", "C",
          "log_destination", "stderr",
          "log_error_verbosity", "default",
          "log_line_prefix", "",
          "log_min_messages", "warning");

  private static final Pattern COMPLAINT =
      Pattern.compile("(?m)^LOG:  (.*parameter \"([^\"]+)\".*)$(?:\n(?:HINT|DETAIL):  (.*)$)?");

  /** A parameter that PostgreSQL rejects, with its error message. */
  public record Refusal(String name, String value, String reason) {
    /** For the operator. */
    public String sentence(PgVersion version) {
      return "ignoring postgresql.parameters.%s = '%s', because PostgreSQL %s would not start with it: %s"
          .formatted(name, value, version, reason);
    }
  }

  /** The rejected parameters, ordered by name; empty if the check fails to run or times out. */
  public Optional<List<Refusal>> refused(SortedMap<String, String> parameters) {
    var refused = new TreeMap<String, Refusal>();
    var rest = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    parameters.forEach((name, value) -> {
      if (value.indexOf('\0') >= 0) {
        refused.put(name, new Refusal(name, "", "a value cannot contain a NUL character"));
      } else {
        rest.put(name, value);
      }
    });
    var user = user();
    try {
      var directory = Files.createTempDirectory("matriarch-parameters");
      try {
        // PostgreSQL checks values only when all names are known, so repeat without the rejected
        // ones.
        var more = true;
        while (more) {
          more = false;
          var complaints = complaints(user, directory, rest);
          if (complaints.isEmpty()) {
            return Optional.empty();
          }
          for (var it : complaints.get()) {
            more |= rest.remove(it.name()) != null;
            refused.put(it.name(), it);
          }
        }
      } finally {
        Files.deleteIfExists(directory.resolve(FILE));
        Files.deleteIfExists(directory);
      }
    } catch (IOException e) {
      return Optional.empty();
    }
    return Optional.of(List.copyOf(refused.values()));
  }

  /** Returns the words that are parameter names; none if the check fails to run. */
  public List<String> known(List<String> words) {
    var tried = new TreeMap<String, String>();
    words.stream().filter(it -> it.matches("(?!include)[a-z_]+")).forEach(it -> tried.put(it, ""));
    if (tried.isEmpty()) {
      return List.of();
    }
    var refused = refused(tried);
    refused.orElse(List.of()).stream()
        .filter(it -> it.reason().startsWith("unrecognized"))
        .forEach(it -> tried.remove(it.name()));
    return refused.isPresent() ? List.copyOf(tried.keySet()) : List.of();
  }

  /** The parameters may come from the data directory, and can name files to include. */
  private Optional<String> user() {
    var program = Path.of(binaries.program("postgres"));
    return RootAccess.isRootsCommand()
            && PostgresUser.passes("-x", program)
            && PostgresUser.passes("-x", Path.of(System.getProperty("java.io.tmpdir")))
        ? Optional.of(PostgresUser.NAME)
        : PgBinaries.userFor(program);
  }

  private static void share(Path path, String mode, String user) throws IOException {
    var names = path.getFileSystem().getUserPrincipalLookupService();
    Files.setAttribute(path, "posix:group", names.lookupPrincipalByGroupName(OsUser.groupOf(user)));
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  /** Empty if the check fails to run, or fails for a reason that no single parameter explains. */
  private Optional<List<Refusal>> complaints(
      Optional<String> user, Path directory, SortedMap<String, String> parameters)
      throws IOException {
    if (!(run(user, directory, parameters)
        instanceof PgCommand.Result.Exited(var code, _, var output))) {
      return Optional.empty();
    }
    var found = complaints(output, parameters);
    if (code == 0 || !found.isEmpty()) {
      return Optional.of(code == 0 ? List.of() : found);
    }
    // Syntax errors, and the messages of some check hooks, do not name the parameter.
    if (!(run(user, directory, new TreeMap<>())
            instanceof PgCommand.Result.Exited(var ofNone, _, _))
        || ofNone != 0) {
      return Optional.empty();
    }
    var singly = new ArrayList<Refusal>();
    for (var it : parameters.entrySet()) {
      if (run(user, directory, new TreeMap<>(Map.of(it.getKey(), it.getValue())))
              instanceof PgCommand.Result.Exited(var status, _, var said)
          && status != 0) {
        var reason =
            said.lines()
                .findFirst()
                .orElse("")
                .replaceAll("^\\w+:  | in file \".*\" line \\d+", "");
        singly.add(new Refusal(it.getKey().toLowerCase(Locale.ROOT), it.getValue(), reason));
      }
    }
    return singly.isEmpty() ? Optional.empty() : Optional.of(singly);
  }

  private PgCommand.Result run(
      Optional<String> user, Path directory, SortedMap<String, String> parameters)
      throws IOException {
    var file = Files.writeString(directory.resolve(FILE), ParameterText.of(parameters));
    if (user.isPresent()) {
      share(directory, "rwxr-x---", user.get());
      share(file, "rw-r-----", user.get());
    }
    // postgres runs as root only if -C is its first argument.
    var argv =
        new ArrayList<>(
            List.of(binaries.program("postgres"), "-C", "port", "-D", directory.toString()));
    PLAIN_MESSAGES.forEach((name, value) -> argv.addAll(List.of("-c", name + "=" + value)));
    return PgCommand.of(user, argv).run(TIMEOUT);
  }

  private static List<Refusal> complaints(String output, SortedMap<String, String> parameters) {
    var found = new ArrayList<Refusal>();
    var complaints = COMPLAINT.matcher(output);
    while (complaints.find()) {
      var name = complaints.group(2).toLowerCase(Locale.ROOT);
      var value = parameters.get(name);
      if (value != null) {
        var what = complaints.group(1).replaceFirst(" in file \".*", "");
        var more = complaints.group(3);
        found.add(new Refusal(name, value, more == null ? what : what + "; " + more));
      }
    }
    return found;
  }
}
