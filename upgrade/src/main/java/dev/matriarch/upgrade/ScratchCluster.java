package dev.matriarch.upgrade;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.os.ShortLines;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * A data directory that only the upgrade runs: without a network, background workers or an archive.
 *
 * @param work has the socket and the log
 */
record ScratchCluster(Programs programs, ServerFacts facts, Path directory, Path work) {
  private static final String PLUGINS = "output_plugin_libraries";
  private static final String ENOUGH_ORIGINS = "10000";
  private static final int ERRORS_MAX = 10;
  private static final Duration END_TIMEOUT = Duration.ofSeconds(5);
  private static final int FIRST_WITH_CHECKSUMS_BY_DEFAULT = 18;
  private static final Pattern PROGRAM =
      Pattern.compile("(?s)\\S*/(initdb|pg_\\w+|psql|postgres)\\W.*");

  void create(Optional<Path> wal) throws IOException {
    var options = new ArrayList<>(facts.initdbOptions());
    options.addAll(
        List.of(
            "--pgdata=" + directory,
            "--username=" + facts.installUser(),
            "--auth=trust",
            "--no-sync"));
    if (facts.hasChecksums()) {
      options.add("--data-checksums");
    } else if (programs.major() >= FIRST_WITH_CHECKSUMS_BY_DEFAULT) {
      options.add("--no-data-checksums");
    }
    if (Files.getPosixFilePermissions(programs.host().dataDir())
        .contains(PosixFilePermission.GROUP_READ)) {
      options.add("--allow-group-access");
    }
    wal.ifPresent(it -> options.add("--waldir=" + it));
    var _ = programs.run(work, "initdb", options);
    configure();
  }

  void configure() throws IOException {
    var settings = new TreeMap<>(facts.settings());
    settings.putAll(programs.control(directory).walSizes());
    // Only recent minor releases know it.
    if (settings.containsKey(PLUGINS)
        && !programs.run(work, "postgres", List.of("--describe-config")).contains(PLUGINS)) {
      settings.remove(PLUGINS);
    }
    settings.putIfAbsent(new ServerTraits(programs.major()).originsLimit(), ENOUGH_ORIGINS);
    // An extension's worker could write to the linked tables.
    settings.put("max_worker_processes", "0");
    settings.put("fsync", "off");
    settings.put("listen_addresses", "");
    settings.put("unix_socket_directories", '"' + work.toString() + '"');
    settings.put("unix_socket_permissions", "0700");
    settings.put("wal_recycle", "off");
    write("postgresql.conf", ParameterText.of(settings));
    write("pg_hba.conf", "local all all trust\n");
    write("pg_ident.conf", "");
  }

  /** No access rule of a scratch cluster may reach production. */
  void unconfigure() throws IOException {
    for (var file : UpgradeDirectories.list(directory)) {
      if (file.getFileName().toString().matches(".*\\.conf|postmaster\\.opts")) {
        Files.delete(file);
      }
    }
  }

  private void write(String name, String text) throws IOException {
    var _ =
        OwnedFile.replace(
            directory.resolve(name), text.getBytes(StandardCharsets.UTF_8), directory);
  }

  /**
   * Starts the server, runs a script, and stops it.
   *
   * @return the errors
   */
  List<String> runScript(Path script) throws IOException {
    start();
    var _ =
        programs.run(
            work,
            "psql",
            List.of(
                "-Xq",
                "--host=" + work,
                "--port=5432",
                "--username=" + facts.installUser(),
                "--dbname=postgres",
                "--output=/dev/null",
                "--file=" + script));
    control("stop");
    return errors(log(), "ERROR");
  }

  /** Starts the server with these further settings, and stops it. */
  void tryWith(SortedMap<String, String> settings) throws IOException {
    write("postgresql.auto.conf", ParameterText.of(settings));
    try {
      start();
      control("stop");
    } finally {
      write("postgresql.auto.conf", "");
    }
  }

  /** Of the last start. */
  Path log() {
    return work.resolve(directory.getFileName() + ".log");
  }

  private void start() throws IOException {
    Files.deleteIfExists(log());
    try {
      control("start");
    } catch (StepFailure e) {
      var cause =
          errors(log(), "FATAL").stream().findFirst().orElseGet(() -> StepFailure.reason(e));
      throw new StepFailure("PostgreSQL %d does not start: %s".formatted(programs.major(), cause));
    }
  }

  private void control(String action) {
    var timeout = "--timeout=" + PostgresHost.LOCAL_WORK.toSeconds();
    var _ =
        programs.run(
            work, "pg_ctl", List.of(action, timeout, "--pgdata=" + directory, "--log=" + log()));
  }

  private static List<String> errors(Path log, String level) throws IOException {
    var pattern = Pattern.compile("\\] %s: +(.*)".formatted(level));
    if (Files.notExists(log)) {
      return List.of();
    }
    try (var reader = ShortLines.of(log)) {
      return reader
          .lines()
          .flatMap(it -> pattern.matcher(it).results())
          .map(it -> it.group(1))
          .distinct()
          .limit(ERRORS_MAX)
          .toList();
    }
  }

  /**
   * Ends PostgreSQL's programs that name one of the directories. A server removes its shared
   * memory.
   */
  static void endPrograms(List<Path> directories) {
    var programs =
        ServerProcesses.all().stream()
            .filter(it ->
                it.commandLine()
                    .filter(PROGRAM.asMatchPredicate())
                    .filter(line ->
                        directories.stream().anyMatch(each -> line.contains(each.toString())))
                    .isPresent())
            .toList();
    for (var program : programs) {
      if (ProcessId.nameOf(program.pid()).equals(Optional.of("postgres"))) {
        var _ = program.signal(PosixCalls.SIGQUIT);
      } else {
        ServerProcesses.killAll(program);
      }
    }
    ServerProcesses.awaitEnd(programs, END_TIMEOUT).forEach(ServerProcesses::killAll);
  }
}
