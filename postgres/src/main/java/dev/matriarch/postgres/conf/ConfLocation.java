package dev.matriarch.postgres.conf;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileAccess;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The location of the server's configuration files. If they are outside the data directory, as on
 * Debian, a stub {@code postgresql.conf} in the data directory includes them, for programs that
 * know only that directory. Copies are kept there too, so that a clone brings them to a new host.
 *
 * @param directory contains the files; by default the data directory
 * @param custom the operator's own file, in place of {@code postgresql.base.conf}
 */
public record ConfLocation(Path dataDir, Path directory, Optional<Path> custom) {
  static final String MAIN = "postgresql.conf";
  static final String BASE = "postgresql.base.conf";
  static final String HBA = "pg_hba.conf";
  static final String IDENT = "pg_ident.conf";

  static final String HOSTS = "pg_hosts.conf";
  static final String COPY = ".backup";
  private static final String POINTER =
      """
      # Do not edit: Matriarch writes this file.
      # The configuration is in the directory that it names.
      """;

  /** Debian starts a cluster at boot, unless this file says {@code manual}. */
  private static final String START = "start.conf";

  static final Path DEBIAN = Path.of("/etc/postgresql");

  private static final Pattern VERSIONED = Pattern.compile("(.*/etc/postgresql)/\\d+/([^/]+)");

  public static ConfLocation of(PostgresSettings settings) {
    return new ConfLocation(settings.dataDir(), settings.configDir(), settings.customConf())
        .forVersionOfData();
  }

  /** Debian's directory has the major version in its path, and follows the data in an upgrade. */
  ConfLocation forVersionOfData() {
    if (!isOutside() || !new GenerationFile(dataDir).exists()) {
      return this;
    }
    return PgVersion.majorOf(dataDir)
        .flatMap(this::directoryOf)
        .map(it -> new ConfLocation(dataDir, it, custom))
        .orElse(this);
  }

  /** Debian's directory for another major version; empty: the directory does not depend on it. */
  private Optional<Path> directoryOf(int major) {
    var parts = VERSIONED.matcher(directory.toString());
    return isOutside() && parts.matches()
        ? Optional.of(Path.of(parts.group(1), Integer.toString(major), parts.group(2)))
        : Optional.empty();
  }

  /** Why the configuration cannot follow the data to that version. */
  public Optional<String> obstacleToVersion(int major) {
    return directoryOf(major)
        .flatMap(it -> {
          if (Files.exists(it.resolve(MAIN))) {
            return Optional.of(
                "%s belongs to another cluster. If the package has created it, run `pg_dropcluster --stop %d %s`."
                    .formatted(it, major, it.getFileName()));
          }
          var parent =
              Stream.iterate(it, DurableFiles::parentOf)
                  .filter(Files::exists)
                  .findFirst()
                  .orElseThrow();
          return Optional.of("the agent cannot write to " + parent)
              .filter(_ -> !Files.isWritable(parent));
        });
  }

  /** Before an upgrade, copies all but the generated file to the directory of that version. */
  public void copyForVersion(int major) throws IOException {
    var target = directoryOf(major);
    if (target.isEmpty()) {
      return;
    }
    new ConfLocation(dataDir, target.get(), custom).create();
    try (var tree = Files.walk(directory)) {
      for (var each : tree.skip(1).filter(it -> !it.equals(main())).toList()) {
        var copy = target.get().resolve(directory.relativize(each));
        if (!Files.isDirectory(copy, LinkOption.NOFOLLOW_LINKS)) {
          Files.copy(
              each,
              copy,
              LinkOption.NOFOLLOW_LINKS,
              StandardCopyOption.COPY_ATTRIBUTES,
              StandardCopyOption.REPLACE_EXISTING);
        }
        if (Files.isRegularFile(copy, LinkOption.NOFOLLOW_LINKS)) {
          OwnedFile.sync(copy);
        } else {
          OwnedFile.syncDirectoryOf(copy);
        }
      }
    }
    if (!isManaged()) {
      var _ = OwnedFile.replace(target.get().resolve(BASE), Files.readAllBytes(main()), dataDir);
    }
  }

  /**
   * Purging a Debian package deletes each data directory that a {@code postgresql.conf} of its
   * version names. After an upgrade that would be the new data.
   */
  private void retireOtherVersions() throws IOException {
    var parts = VERSIONED.matcher(directory.toString());
    if (!parts.matches() || !new GenerationFile(dataDir).exists()) {
      return;
    }
    try (var versions = Files.newDirectoryStream(Path.of(parts.group(1)))) {
      for (var version : versions) {
        var other = version.resolve(parts.group(2)).resolve(MAIN);
        if (!other.equals(main())
            && Files.isReadable(other)
            && Files.readString(other, StandardCharsets.ISO_8859_1)
                .contains(ParameterText.quote(dataDir.toString()))) {
          Files.move(
              other, other.resolveSibling(MAIN + ".replaced"), StandardCopyOption.REPLACE_EXISTING);
          OwnedFile.syncDirectoryOf(other);
        }
      }
    }
  }

  boolean isOutside() {
    return !directory.equals(dataDir);
  }

  /** The generated {@code postgresql.conf}. */
  public Path main() {
    return file(MAIN);
  }

  /** The files that say how the server is configured, or is meant to be. */
  public List<Path> files() {
    return List.of(
        main(),
        custom.orElse(file(BASE)),
        dataDir.resolve(PgConf.AUTO),
        file(HBA),
        new RejectedHba(this).file(),
        file(IDENT));
  }

  /** False for a server that was adopted while it ran, until its next start. */
  public boolean isManaged() throws IOException {
    return Files.readString(main(), StandardCharsets.ISO_8859_1).startsWith(PgConf.HEADER);
  }

  Path file(String name) {
    return directory.resolve(name);
  }

  /** The directive that includes the operator's own settings in the generated file. */
  String include() {
    return "include %s\n\n".formatted(ParameterText.quote(custom.map(Path::toString).orElse(BASE)));
  }

  /** The path parameters that are needed if the files are outside the data directory. */
  Map<String, String> settings() {
    return isOutside()
        ? Map.of(
            "data_directory", dataDir.toString(),
            "hba_file", file(HBA).toString(),
            "ident_file", file(IDENT).toString())
        : Map.of();
  }

  /**
   * Adds the stub to an existing data directory that lacks one. No existing file is changed,
   * because the data may turn out to be another cluster's.
   */
  public void find() throws IOException {
    if (isOutside() && Files.exists(main()) && Files.notExists(dataDir.resolve(MAIN))) {
      point();
    }
  }

  private void point() throws IOException {
    var _ =
        OwnedFile.replace(
            dataDir.resolve(MAIN), pointer().getBytes(StandardCharsets.UTF_8), dataDir);
  }

  /**
   * Puts missing files into the configuration directory, from those that initdb or a clone has left
   * in the data directory.
   */
  void settle() throws IOException {
    if (isOutside()) {
      create();
      retireOtherVersions();
    }
    for (var name : List.of(BASE, HBA, IDENT)) {
      restore(name, Stream.of(name, name + COPY));
    }
    if (isOutside()) {
      if (!isPointer()) {
        restore(MAIN, Stream.of(MAIN));
      }
      point();
    }
  }

  /** Copies the files into the data directory, so that clones and backups include them. */
  void keepCopies() throws IOException {
    if (isOutside()) {
      for (var name : List.of(BASE, HBA, IDENT)) {
        if (Files.exists(file(name))) {
          var _ =
              OwnedFile.replace(
                  dataDir.resolve(name + COPY), Files.readAllBytes(file(name)), dataDir);
        }
      }
    }
  }

  /**
   * Restores one missing file. A duplicate in the data directory is deleted if it is equal, and
   * otherwise renamed.
   */
  private void restore(String name, Stream<String> candidates) throws IOException {
    var own = file(name);
    var found = candidates.map(dataDir::resolve).filter(Files::exists).findFirst();
    if (Files.notExists(own) && found.isPresent()) {
      var _ = OwnedFile.replace(own, Files.readAllBytes(found.get()), dataDir);
    }
    var inData = dataDir.resolve(name);
    // A running server may be using the files in the data directory.
    var isFree = name.equals(MAIN) || PidFile.read(dataDir).isEmpty();
    if (isOutside() && isFree && Files.exists(inData)) {
      if (Files.mismatch(inData, own) < 0) {
        Files.delete(inData);
      } else {
        Files.move(
            inData, dataDir.resolve(name + ".replaced"), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  private String pointer() {
    return POINTER + "include " + ParameterText.quote(file(MAIN).toString()) + "\n";
  }

  private boolean isPointer() throws IOException {
    var main = dataDir.resolve(MAIN);
    return Files.exists(main)
        && Files.readString(main, StandardCharsets.ISO_8859_1).startsWith(POINTER);
  }

  private void create() throws IOException {
    if (Files.notExists(directory)) {
      var like = Files.getFileAttributeView(dataDir, PosixFileAttributeView.class).readAttributes();
      for (var path : missing()) {
        Files.createDirectory(path);
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
        var view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        if (!view.readAttributes().owner().equals(like.owner())) {
          view.setOwner(like.owner());
          view.setGroup(like.group());
        }
        OwnedFile.sync(path);
      }
    }
    if (directory.startsWith(DEBIAN) && Files.notExists(file(START))) {
      AtomicWriter.at(file(START)).with(FileAccess.of("rw-r--r--")).replace("manual\n");
    }
  }

  private List<Path> missing() {
    return Stream.iterate(directory, Files::notExists, DurableFiles::parentOf).toList().reversed();
  }
}
