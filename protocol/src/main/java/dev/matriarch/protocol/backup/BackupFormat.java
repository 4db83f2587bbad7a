package dev.matriarch.protocol.backup;

/** How pgBackRest stores the files of a backup. Each format includes the previous one. */
public enum BackupFormat {
  /** One object for each file. */
  PLAIN("separate files", PgBackRestVersion.OLDEST.minor()),

  /** Small files share an object. */
  BUNDLED("file bundling", 39),

  /** Of a changed file, only the changed blocks are stored. */
  BLOCKS("block incremental backup", 46);

  private final String text;
  private final int sinceMinor;

  BackupFormat(String text, int sinceMinor) {
    this.text = text;
    this.sinceMinor = sinceMinor;
  }

  String text() {
    return text;
  }

  /** The first version that reads it. */
  PgBackRestVersion since() {
    return new PgBackRestVersion(sinceMinor, 0);
  }
}
