package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.process.PgBinaries;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a host needs to run a copy of an adopted server.
 *
 * @param platform the CPU architecture and the C library, on which the order of indexes depends
 * @param directories the server's {@code SHAREDIR} and {@code PKGLIBDIR}
 * @param files those outside the data directory that parameters name
 */
record DataNeeds(
    int major,
    String platform,
    Map<String, String> directories,
    Set<String> extensions,
    Set<String> libraries,
    Set<String> locales,
    List<String> tablespaces,
    List<String> files) {
  private static final String OF_DATABASE =
      """
      SELECT 'extension' AS kind, extname::text FROM pg_extension WHERE extname <> 'plpgsql'
      UNION SELECT 'locale', unnest(ARRAY[collcollate, collctype])::text FROM pg_collation
        WHERE collprovider = 'c'
          AND oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass)
      """;

  static DataNeeds of(ServerLogin server, Map<String, String> parameters, Consumer<String> notes) {
    var extensions = new TreeSet<String>();
    var locales =
        new TreeSet<>(server.column("SELECT unnest(ARRAY[datcollate, datctype]) FROM pg_database"));
    for (var database : server.column("SELECT datname FROM pg_database WHERE datallowconn")) {
      try {
        server
            .in(database)
            .rows(OF_DATABASE)
            .forEach(
                it -> (it.getFirst().equals("locale") ? locales : extensions).add(it.getLast()));
      } catch (CliFailure e) {
        notes.accept(
            "Check the extensions of database \"%s\" yourself: %s"
                .formatted(database, e.getMessage()));
      }
    }
    values(parameters, "lc_\\w+").forEach(locales::add);
    locales.removeAll(Set.of("", "C", "POSIX"));
    return new DataNeeds(
        server.major(),
        thisPlatform(),
        server
            .rows(
                "SELECT lower(name), setting FROM pg_config WHERE name IN ('SHAREDIR',"
                    + " 'PKGLIBDIR')")
            .stream()
            .collect(Collectors.toMap(List::getFirst, List::getLast)),
        extensions,
        values(parameters, "(shared|session)_preload_libraries|archive_library")
            .flatMap(it -> Stream.of(it.split(",")))
            .map(it -> it.strip().replaceAll("\"|\\$libdir/|\\.so\\b", ""))
            .filter(it -> !it.isEmpty())
            .collect(Collectors.toCollection(TreeSet::new)),
        locales,
        server.column(
            "SELECT path FROM pg_tablespace, pg_tablespace_location(oid) path WHERE path ~ '^/'"),
        values(parameters, "ssl_\\w+_(file|dir)|krb_server_keyfile|log_directory")
            .filter(it -> it.startsWith("/") && Files.exists(Path.of(it)))
            .toList());
  }

  private static Stream<String> values(Map<String, String> parameters, String names) {
    return parameters.entrySet().stream()
        .filter(it -> it.getKey().matches(names))
        .map(Map.Entry::getValue);
  }

  private static String thisPlatform() {
    return System.getProperty("os.arch")
        + ", "
        + HostPlan.ask("getconf", "GNU_LIBC_VERSION").orElse("no glibc");
  }

  /** A line for each kind. */
  String text() {
    return "PostgreSQL %d (%s)\n".formatted(major, platform)
        + line("extensions", extensions)
        + line("libraries", libraries)
        + line("locales", locales)
        + line("tablespace directories", tablespaces)
        + line("files", files);
  }

  private static String line(String kind, Collection<String> names) {
    return names.isEmpty() ? "" : kind + ": " + String.join(", ", names) + "\n";
  }

  /**
   * @throws CliFailure with all that this host lacks
   */
  void prepare(HostPlan plan, PostgresSettings settings) {
    var installed =
        HostPlan.ask("locale", "-a").orElse("").lines().map(DataNeeds::normalized).toList();
    var missing =
        switch (PgBinaries.find(settings.binDir(), Optional.of(major))) {
              case PgBinaries.Search.Missing _ ->
                  line("package", List.of(HostLayout.ofThisHost().serverPackage(major)));
              case PgBinaries.Search.Found(var it) ->
                  line(
                          "extensions",
                          absent(
                              extensions,
                              directory(it, "sharedir").resolve("extension"),
                              ".control"))
                      + line("libraries", absent(libraries, directory(it, "pkglibdir"), ".so"));
            }
            + line(
                "locales",
                locales.stream().filter(it -> !installed.contains(normalized(it))).toList())
            + line("files", absent(files, Path.of("/"), ""))
            + line(
                "empty tablespace directories",
                tablespaces.stream()
                    .filter(it ->
                        Files.notExists(settings.dataDir().resolve("PG_VERSION"))
                            && DirectoryEntries.names(Path.of(it)).findAny().isPresent())
                    .toList());
    if (!missing.isEmpty()) {
      throw new CliFailure(
          "this host could not run the adopted database; nothing was changed. Provide the"
              + " following, and repeat the command:\n"
              + missing.indent(2).stripTrailing());
    }
    if (!platform.equals(thisPlatform())) {
      plan.warn(
          "this host (%s) differs from the adopted server's (%s). If text sorts differently here, indexes return wrong results."
              .formatted(thisPlatform(), platform));
    }
    // The database names these paths, so root creates nothing there.
    tablespaces.stream()
        .map(Path::of)
        .filter(it -> !canCreate(it))
        .findFirst()
        .ifPresent(it -> {
          throw new CliFailure(
              "user postgres cannot create the tablespace directory %s; nothing was changed. Create it, with postgres as the owner of it and of its parent."
                  .formatted(it));
        });
  }

  private static boolean canCreate(Path directory) {
    return Files.exists(directory)
        ? HostPlan.postgresCanWriteTo(directory)
        : canCreate(directory.resolve("..").normalize());
  }

  /** Some distributions have pg_config only in a development package. */
  private Path directory(PgBinaries binaries, String name) {
    return Path.of(
        HostPlan.ask(HostPlan.asPostgres(binaries.program("pg_config"), "--" + name))
            .orElse(directories.getOrDefault(name, "")));
  }

  private static List<String> absent(Collection<String> names, Path directory, String suffix) {
    return names.stream().filter(it -> Files.notExists(directory.resolve(it + suffix))).toList();
  }

  private static String normalized(String locale) {
    return locale.toLowerCase(Locale.ROOT).replace("-", "");
  }
}
