package dev.matriarch.postgres.data;

import dev.matriarch.config.file.AtomicWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Whose an entry at the top of a data directory is, and what each operation does with it. The
 * static methods classify the names below it.
 */
public enum FileClass {
  /** PostgreSQL's directories, and the files that describe the data or the running server. */
  DATA,
  /** Any directory of no other class. It may have an extension's data. */
  EXTENSION,
  /** The agent's note of how the data became a primary's. */
  HISTORY,
  /** The server's logs, and the agent's working files. */
  LOCAL,
  TEMPORARY,
  /** Settings, certificates, scripts, and any other file that was put there. */
  OWN;

  /**
   * For the whole path of an entry that cannot be a stray one. Relation files are nearly all files,
   * and the server creates them. At a mount point's {@code lost+found}, pg_rewind ends before any
   * change, and a clone works. PostgreSQL evaluates this expression too.
   */
  static final Pattern NEVER_STRAY =
      Pattern.compile(".*/(lost[+]found|(base|PG_[^/]+)/[0-9]+/[0-9]+(_[a-z]+)?([.][0-9]+)?)");

  /**
   * For the path from "./" of what pg_rewind does not read on its source, and only removes from its
   * target. PostgreSQL evaluates this expression too.
   */
  static final Pattern NOT_REWOUND =
      Pattern.compile(
          "[.]/(.+/pgsql_tmp.*|pg_(dynshmem|notify|replslot|serial|snapshots|stat_tmp|subtrans)/.+"
              + "|(.+/)?(pg_internal[.]init[^/]*|backup_label|backup_manifest|tablespace_map"
              + "|(postgresql[.]auto[.]conf|current_logfiles)[.]tmp|postmaster[.](pid|opts)))");

  /** In a WAL directory, with the temporary files of the agent and of restore commands. */
  static final Pattern OF_WAL =
      Pattern.compile(
          "([0-9A-F]{24}(\\.partial|\\.[0-9A-F]{8}\\.backup)?|[0-9A-F]{8}\\.history)"
              + "(\\.set-aside)?"
              + "|archive_status|summaries|xlogtemp\\.\\d+|RECOVERY(XLOG|HISTORY).*"
              + "|\\.wal-g|walg_data|"
              + Pattern.quote(AtomicWriter.UNFINISHED)
              + ".*");

  /** The manual tells operators to end the names of their directories so. */
  static final List<String> OWN_ENDINGS =
      List.of(
          "conf",
          "conf.d",
          "config",
          "config.d",
          "cert",
          "certs",
          "certificates",
          "keys",
          "ssl",
          "tls",
          "pki",
          "scripts");

  private static final Pattern DATA_DIRECTORY =
      Pattern.compile("base|global|pg_[a-z_]+|lost\\+found|pgsql_tmp.*");

  private static final Pattern DATA_FILE =
      Pattern.compile(
          "PG_VERSION|(backup_label|tablespace_map)(\\.old)?|backup[._]manifest|current_logfiles"
              + "|postmaster\\.(pid|opts)|(standby|recovery)\\.signal|promote|pgsql_tmp.*"
              + "|matriarch\\.(generation|incarnation)");

  private static final Pattern TEMPORARY_FILE =
      Pattern.compile(
          "(postgresql\\.auto\\.conf|current_logfiles|matriarch\\..*)\\.tmp|.*\\.signal|\\.s\\.PGSQL.*");

  private static final Pattern CONFIGURATION =
      Pattern.compile(".*\\.(conf|crt|cer|key|pem|crl|r\\d+|keytab)(\\.backup)?");

  private static final Pattern LOG = Pattern.compile("(pg_)?logs?|.*\\.(log|csv)");

  /** A symbolic link counts as what it leads to. */
  public static FileClass of(Path entry) {
    return of(String.valueOf(entry.getFileName()), Files.isDirectory(entry));
  }

  static FileClass of(String name, boolean isDirectory) {
    // The link pg_wal leads nowhere while its volume is missing.
    return isDirectory || name.equals(WalLocation.LINK) ? ofDirectory(name) : ofFile(name);
  }

  private static FileClass ofDirectory(String name) {
    if (name.matches("log|pg_logs?")) {
      return LOCAL;
    }
    if (LOG.matcher(name).matches() || OWN_ENDINGS.stream().anyMatch(name::endsWith)) {
      return OWN;
    }
    return DATA_DIRECTORY.matcher(name).matches() ? DATA : EXTENSION;
  }

  private static FileClass ofFile(String name) {
    if (DATA_FILE.matcher(name).matches()) {
      return DATA;
    }
    if (name.matches("matriarch\\.(promoted|recovered)")) {
      return HISTORY;
    }
    if (TEMPORARY_FILE.matcher(name).matches()) {
      return TEMPORARY;
    }
    var isOfProgram = name.startsWith("matriarch.") || name.startsWith("postmaster.");
    return isOfProgram && !CONFIGURATION.matcher(name).matches() ? LOCAL : OWN;
  }

  /** Whether the member keeps it, where pg_rewind would replace or delete it. */
  boolean survivesRewind() {
    return switch (this) {
      case OWN, LOCAL, TEMPORARY -> true;
      case DATA, EXTENSION, HISTORY -> false;
    };
  }

  /** Whether a member that is restored in place of a clone looks for {@link LeaderFiles} there. */
  boolean followsLeader() {
    return switch (this) {
      case OWN, LOCAL, EXTENSION, HISTORY -> true;
      case DATA, TEMPORARY -> false;
    };
  }

  /** Whether a major upgrade copies it to the new data. */
  public boolean survivesUpgrade() {
    return switch (this) {
      case OWN, EXTENSION -> true;
      case DATA, HISTORY, LOCAL, TEMPORARY -> false;
    };
  }

  /** Whether a file has the name of settings, access rules, a certificate or a key. */
  static boolean isConfiguration(Path file) {
    return CONFIGURATION.matcher(String.valueOf(file.getFileName())).matches();
  }

  static boolean isLog(Path entry) {
    return LOG.matcher(String.valueOf(entry.getFileName())).matches();
  }

  /** The one subdirectory that data of a version has in a tablespace location. */
  static Pattern ofTablespace(int major, Optional<String> catalogVersion) {
    return Pattern.compile("PG_%d_%s".formatted(major, catalogVersion.orElse("\\d+")));
  }
}
