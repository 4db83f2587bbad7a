package dev.matriarch.backup.job;

import dev.matriarch.backup.repository.InstalledPgBackRest;
import dev.matriarch.backup.repository.StoredFormats;
import dev.matriarch.protocol.backup.BackupFormat;
import dev.matriarch.protocol.backup.ExpiryRules;
import dev.matriarch.protocol.backup.FormatRules;
import dev.matriarch.protocol.backup.Stanza;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The format of a backup into {@code backup.repository}. It goes on the command line: it depends on
 * the repository and on all members, and the operator's files may have the same options.
 *
 * @param needsFull a member could not restore the backup that this one would depend on
 */
record FormatOptions(List<String> options, boolean needsFull) {
  static final FormatOptions NONE = new FormatOptions(List.of(), false);

  /** Bundling excludes hard links. */
  private static final Pattern OWN_FORMAT =
      Pattern.compile("(?m)^\\s*(repo1-bundle|(repo1-)?hardlink)\\s*=");

  private static final Pattern OWN_BLOCKS = Pattern.compile("(?m)^\\s*repo1-block\\s*=");

  /** Blocks. */
  static FormatOptions of(Stanza stanza, FormatRules rules, StoredFormats stored) {
    var operators = InstalledPgBackRest.operatorsOptions();
    if (OWN_FORMAT.matcher(operators).find()) {
      return NONE;
    }
    var labels = stored.present(1, stanza.labels());
    var format =
        rules.next(
            labels.stream().filter(ExpiryRules::isFull).map(it -> stored.of(1, it)).toList());
    var options = new ArrayList<String>();
    if (format != BackupFormat.PLAIN) {
      options.add("--repo1-bundle");
    }
    if (OWN_BLOCKS.matcher(operators).find()) {
      return new FormatOptions(options, false);
    }
    if (format == BackupFormat.BLOCKS) {
      options.add("--repo1-block");
    }
    return new FormatOptions(
        options, !labels.isEmpty() && !rules.isReadable(stored.of(1, labels.getLast())));
  }
}
