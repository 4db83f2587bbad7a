package dev.matriarch.backup.job;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.protocol.backup.ExpiryRules;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires backups and WAL as {@link ExpiryRules} allow. It blocks.
 *
 * @param repository its number, as in {@code --repo}
 */
record BackupExpiry(PgBackRest pgBackRest, int repository) {
  private static final Logger LOG = LoggerFactory.getLogger(BackupExpiry.class);
  private static final int UNLIMITED = 9_999_999;
  private static final Pattern REMOVED = Pattern.compile("(?<=remove expired backup )\\S+");

  void run(ExpiryRules rules) throws IOException {
    if (!isAutomatic()) {
      return;
    }
    var superseded = rules.superseded();
    for (var backup : superseded) {
      LOG.info("expiring backup {}, which has invalid page checksums", backup.summary().label());
      expireOnly(backup.summary().label());
    }
    if (rules.appliesRetention()) {
      applyRetention(
          superseded.isEmpty()
              ? rules
              : new ExpiryRules(pgBackRest.info(), rules.primary(), rules.taken()));
    }
  }

  /** Only the help shows the value of {@code expire-auto}. */
  private boolean isAutomatic() {
    return pgBackRest
        .read("help", "backup", "expire-auto")
        .lines()
        .noneMatch(it -> it.matches("current: (false|n)"));
  }

  private void applyRetention(ExpiryRules rules) throws IOException {
    var options = new ArrayList<String>();
    if (rules.correctsRetention()) {
      rules
          .keep(expiring())
          .ifPresent(it -> {
            LOG.info("keeping {} full backups, because not all of them are good", it);
            options.addAll(keeping(it));
          });
    }
    expire(options);
  }

  /** The retention can be a number or a time, from any section, so pgBackRest is asked. */
  private Set<String> expiring() {
    return pgBackRest.log("expire", with(List.of("--dry-run"))).stream()
        .flatMap(it -> REMOVED.matcher(it).results())
        .map(MatchResult::group)
        .collect(Collectors.toSet());
  }

  /** pgBackRest would also apply the retention, and delete the WAL of older backups. */
  private void expireOnly(String label) throws IOException {
    var options = new ArrayList<>(keeping(UNLIMITED));
    for (var option : List.of("diff", "archive", "archive-type")) {
      options.add("--reset-repo%d-retention-%s".formatted(repository, option));
    }
    options.add("--set=" + label);
    expire(options);
  }

  private List<String> keeping(int fullBackups) {
    return List.of(
        "--repo%d-retention-full=%d".formatted(repository, fullBackups),
        "--reset-repo%d-retention-full-type".formatted(repository));
  }

  private void expire(List<String> options) throws IOException {
    pgBackRest.write("expire", with(options), _ -> {});
  }

  private List<String> with(List<String> options) {
    var all = new ArrayList<>(options);
    all.add("--repo=" + repository);
    all.addAll(pgBackRest.acceptingDamage());
    return all;
  }
}
