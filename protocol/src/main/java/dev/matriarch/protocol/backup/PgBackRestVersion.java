package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.settings.BackupSettings;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** A release 2.x of pgBackRest, and the settings that it rejects. */
public record PgBackRestVersion(int minor, int patch) {
  private static final Pattern NUMBER = Pattern.compile("\\b2\\.(\\d{1,4})(?:\\.(\\d{1,4}))?");

  static final PgBackRestVersion OLDEST = new PgBackRestVersion(33, 0);

  /** Earlier ones reject a dot also in a path-style URI, unless they verify no certificate. */
  public static final PgBackRestVersion DOTTED_BUCKETS = new PgBackRestVersion(58, 0);

  /** The first release that reads the control file of each major version of PostgreSQL. */
  private static final Map<Integer, PgBackRestVersion> BY_POSTGRESQL =
      Map.of(
          14, new PgBackRestVersion(34, 0),
          15, new PgBackRestVersion(39, 0),
          16, new PgBackRestVersion(46, 0),
          17, new PgBackRestVersion(53, 1),
          18, new PgBackRestVersion(55, 0),
          19, new PgBackRestVersion(59, 2));

  /** Finds the number in the output of {@code pgbackrest version}, or in {@link #toString}. */
  public static Optional<PgBackRestVersion> parse(String text) {
    return NUMBER
        .matcher(text)
        .results()
        .findFirst()
        .map(it ->
            new PgBackRestVersion(
                Integer.parseInt(it.group(1)),
                it.group(2) == null ? 0 : Integer.parseInt(it.group(2))));
  }

  public boolean isBefore(PgBackRestVersion other) {
    return minor == other.minor ? patch < other.patch : minor < other.minor;
  }

  /**
   * Why this version could not archive into the repository, and what to do.
   *
   * @param major of PostgreSQL, if known
   * @param operators the text of the operator's own configuration, which can lift a restriction
   */
  public Optional<String> refusal(
      BackupSettings.Repository repository, Optional<Integer> major, String operators) {
    if (isBefore(OLDEST)) {
      return Optional.of(
          "pgBackRest %s is not supported. Install %s or later.".formatted(this, OLDEST));
    }
    var needed = major.map(BY_POSTGRESQL::get).orElse(OLDEST);
    if (isBefore(needed) && !has(operators, "pg-version-force\\s*=")) {
      return Optional.of(
          "pgBackRest %s does not support PostgreSQL %d. Install %s or later."
              .formatted(this, major.orElseThrow(), needed));
    }
    var bucket = repository.bucket().map(BackupSettings.Bucket::name).orElse("");
    if (bucket.contains(".")
        && isBefore(DOTTED_BUCKETS)
        && !has(operators, "repo1?-\\w+-verify-(tls|ssl)\\s*=\\s*n")) {
      return Optional.of(
          "pgBackRest %s rejects the bucket %s, because its name has a dot. Install %s or later, or use a bucket without dots."
              .formatted(this, bucket, DOTTED_BUCKETS));
    }
    return Optional.empty();
  }

  private static boolean has(String configuration, String option) {
    return Pattern.compile("(?m)^\\s*" + option).matcher(configuration).find();
  }

  @Override
  public String toString() {
    return "2." + minor + (patch == 0 ? "" : "." + patch);
  }
}
