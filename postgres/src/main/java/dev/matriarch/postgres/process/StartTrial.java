package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.os.ContainerLimits;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.ServerLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Starts a postmaster in a temporary directory, and lets it go as far as the creation of shared
 * memory. By then it has read the configuration, compared parameters with each other, and loaded
 * the preload libraries and the SSL certificate. It changes no data and disturbs no running server.
 *
 * @param configuration the server's {@code postgresql.conf}
 */
public record StartTrial(PgBinaries binaries, OsUser user, Path dataDir, Path configuration) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The server refuses huge pages for System V memory before it allocates any. */
  private static final Map<String, String> HALTING =
      Map.of(
          "huge_pages", "on",
          "shared_memory_type", "sysv",
          "listen_addresses", "",
          "unix_socket_directories", "",
          "log_min_messages", "debug3");

  private static final String HALTED = "huge pages not supported";
  private static final Pattern MEMORY = Pattern.compile("IpcMemoryCreate\\(size=(\\d+)\\)");

  /** What a server writes to. The rest is linked: the control file, certificates, includes. */
  private static final Pattern NOT_LINKED =
      Pattern.compile("base|pg_.*|postmaster\\..*|postgresql\\.conf");

  private sealed interface Result {
    record Passed(Set<String> libraries) implements Result {}

    record Exited(int code, String output) implements Result {}

    record LacksMemory(String reason) implements Result {}

    record Unknown(String reason) implements Result {}
  }

  /** Judges the amount of shared memory that the server has asked for. */
  private interface MemoryCheck {
    Optional<String> failure(long bytes, Path directory, Map<String, String> options);
  }

  /**
   * Why the server would not start, in its own words; empty if it got far enough, or has no data.
   *
   * @param parameters in addition to the configuration, as if written at its end
   * @param commandLine those that override ALTER SYSTEM too
   * @throws IOException if the trial has no verdict
   */
  public Optional<String> failure(
      SortedMap<String, String> parameters, Map<String, String> commandLine) throws IOException {
    return switch (attempt(parameters, commandLine, this::lacksMemory)) {
      case Result.Passed _ -> Optional.empty();
      case Result.Unknown _ when Files.notExists(dataDir.resolve("global/pg_control")) ->
          Optional.empty();
      case Result.Unknown(var reason) ->
          throw new IOException("could not run a trial start: " + reason);
      case Result.LacksMemory(var reason) -> Optional.of(reason);
      case Result.Exited(_, var output) ->
          Optional.of(
              output
                  .lines()
                  .filter(it -> !it.endsWith("database system is shut down"))
                  .collect(Collectors.joining(" | ")));
    };
  }

  /**
   * Empty only if the server was seen to load this library and all others; otherwise the reason.
   */
  public Optional<String> doubtAbout(Path library, Map<String, String> commandLine) {
    var options = new TreeMap<>(commandLine);
    options.put("ssl", "off"); // avoids a second run of ssl_passphrase_command
    return switch (attempt(new TreeMap<>(), options, (_, _, _) -> Optional.empty())) {
      case Result.Passed(var loaded) when loaded.contains(library.toString()) -> Optional.empty();
      case Result.Passed _ ->
          Optional.of("PostgreSQL ignores shared_preload_libraries, which is not a valid list");
      case Result.LacksMemory(var reason) -> Optional.of(reason);
      case Result.Exited(var code, var output) ->
          ServerLog.cause(output, false)
              .or(() -> Optional.of("a trial start exited with status " + code));
      case Result.Unknown(var reason) -> Optional.of("could not run a trial start: " + reason);
    };
  }

  private Result attempt(
      SortedMap<String, String> parameters, Map<String, String> commandLine, MemoryCheck check) {
    if (Files.notExists(dataDir.resolve("global/pg_control")) || Files.notExists(configuration)) {
      return new Result.Unknown("the control file or postgresql.conf is missing");
    }
    try {
      var directory = Files.createTempDirectory("matriarch-start");
      try {
        populate(directory, parameters);
        var result = run(directory, commandLine, check);
        return result instanceof Result.Exited(var code, var output)
            ? new Result.Exited(code, output.replace("" + directory, "" + dataDir))
            : result;
      } finally {
        for (var entry : entries(directory)) {
          Files.delete(entry);
        }
        Files.delete(directory);
      }
    } catch (IOException e) {
      return new Result.Unknown(e.toString());
    }
  }

  private void populate(Path directory, SortedMap<String, String> parameters) throws IOException {
    for (var entry : entries(dataDir)) {
      var name = String.valueOf(entry.getFileName());
      if (!NOT_LINKED.matcher(name).matches()) {
        Files.createSymbolicLink(directory.resolve(name), entry);
      }
    }
    var include = "include %s\n".formatted(ParameterText.quote(configuration.toString()));
    var file = directory.resolve("postgresql.conf");
    Files.writeString(file, include + ParameterText.of(parameters));
    var owner = user.fileOwner();
    if (owner.isPresent()) {
      owner.get().own(file);
      owner.get().own(directory);
    }
  }

  private static List<Path> entries(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.toList();
    }
  }

  private Result run(Path directory, Map<String, String> commandLine, MemoryCheck check) {
    var options = new TreeMap<>(commandLine);
    options.putAll(ParameterTrial.PLAIN_MESSAGES);
    options.put("data_directory", directory.toString());
    var halting = new TreeMap<>(options);
    halting.putAll(HALTING);
    var debug = new DebugLines();
    return switch (postgres(directory, halting).run(TIMEOUT, debug)) {
      case PgCommand.Result.NotRun(var reason) -> new Result.Unknown(reason);
      case PgCommand.Result.TimedOut _ ->
          new Result.Unknown("it did not end within %d s".formatted(TIMEOUT.toSeconds()));
      case PgCommand.Result.Exited(_, _, var output)
          when debug.memory.isPresent() || output.contains(HALTED) ->
          debug
              .memory
              .flatMap(it -> check.failure(it, directory, options))
              .<Result>map(Result.LacksMemory::new)
              .orElseGet(() -> new Result.Passed(debug.libraries));
      case PgCommand.Result.Exited(var code, _, var output) -> new Result.Exited(code, output);
    };
  }

  private Optional<String> lacksMemory(long bytes, Path directory, Map<String, String> options) {
    return tooLarge(bytes, ContainerLimits.OWN).or(() -> lacksHugePages(bytes, directory, options));
  }

  private PgCommand postgres(Path directory, Map<String, String> options, String... arguments) {
    var argv = new ArrayList<>(List.of(binaries.program("postgres")));
    argv.addAll(List.of(arguments));
    argv.addAll(List.of("-D", directory.toString()));
    options.forEach((name, value) -> argv.addAll(List.of("-c", name + "=" + value)));
    return PgCommand.of(user.switchTo(), argv);
  }

  /** Compares with the whole pool, because the running server frees its pages at the restart. */
  private Optional<String> lacksHugePages(long bytes, Path directory, Map<String, String> options) {
    try {
      var pool = hostKilobytes("Hugetlb");
      if (bytes / 1024 <= pool
          || !Files.readAllLines(Path.of("/proc/sys/vm/nr_overcommit_hugepages")).contains("0")) {
        return Optional.empty();
      }
      return postgres(directory, options, "-C", "huge_pages").run(TIMEOUT)
                  instanceof PgCommand.Result.Exited(_, var value, _)
              && value.strip().equals("on")
          ? Optional.of(
              "it needs %d MB of huge pages, and the host has %d MB. Raise vm.nr_hugepages, or set huge_pages to try."
                  .formatted(Math.ceilDiv(bytes, 1 << 20), pool >> 10))
          : Optional.empty();
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /** Linux refuses a mapping larger than RAM and swap, unless it is set to overcommit always. */
  static Optional<String> tooLarge(long bytes, ContainerLimits container) {
    try {
      // A container is killed once it uses too much. Huge pages do not count toward its limit.
      var limit = container.memory();
      if (limit.isPresent() && bytes > limit.get() + 1024 * hostKilobytes("Hugetlb")) {
        return Optional.of(
            "it needs %d MB of shared memory, and the container is limited to %d MB. Reduce shared_buffers, or raise the limit."
                .formatted(bytes >> 20, limit.get() >> 20));
      }
      var kilobytes = hostKilobytes("MemTotal") + hostKilobytes("SwapTotal");
      return bytes / 1024 <= kilobytes
              || Files.readAllLines(Path.of("/proc/sys/vm/overcommit_memory")).contains("1")
          ? Optional.empty()
          : Optional.of(
              "it needs %d MB of shared memory, and the host has %d MB. Reduce shared_buffers or max_connections."
                  .formatted(bytes >> 20, kilobytes >> 10));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static long hostKilobytes(String key) throws IOException {
    return Files.readAllLines(Path.of("/proc/meminfo")).stream()
        .filter(it -> it.startsWith(key + ":"))
        .mapToLong(it -> Long.parseLong(it.replaceAll("\\D", "")))
        .sum();
  }

  /** Keeps debug lines out of the error message, because they include the server's environment. */
  private static final class DebugLines implements PgCommand.Listener {
    private static final Pattern MESSAGE =
        Pattern.compile("(FATAL|PANIC|ERROR|WARNING|LOG|DETAIL|HINT|postgres): ");

    private static final Pattern LOADED = Pattern.compile("DEBUG: +loaded library \"(.*)\"");

    private final Set<String> libraries = ConcurrentHashMap.newKeySet();
    private volatile Optional<Long> memory = Optional.empty();

    @Override
    public boolean consumeProgress(String line) {
      var size = MEMORY.matcher(line);
      if (size.find()) {
        memory = Optional.of(Long.parseLong(size.group(1)));
      }
      LOADED.matcher(line).results().forEach(it -> libraries.add(it.group(1)));
      return !MESSAGE.matcher(line).lookingAt();
    }
  }
}
