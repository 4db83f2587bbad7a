package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.protocol.slot.AwaitedSlots;
import dev.matriarch.protocol.sync.StandbyNames;
import java.util.regex.Pattern;

/**
 * Keeps {@code synchronized_standby_slots} in step with {@code synchronous_standby_names} within
 * the text of {@code postgresql.conf}, so that every process reads both in the same reload.
 */
public final class SynchronizedSlots {
  public static final String PARAMETER = "synchronized_standby_slots";

  /** As the parameter's value, it asks for the derived one. */
  public static final String DERIVED = AwaitedSlots.PLACEHOLDER;

  /** Tells the derived value from an operator's when only the standby names are rewritten. */
  private static final String COMMENT = " # follows " + SyncSettingFile.PARAMETER;

  private static final Pattern LINE =
      Pattern.compile("(?m)^%s = (?:'%s'|'.*'%s)$".formatted(PARAMETER, DERIVED, COMMENT));
  private static final Pattern NAMES =
      Pattern.compile("(?m)^%s = '(.*)'$".formatted(SyncSettingFile.PARAMETER));

  private SynchronizedSlots() {}

  static String follow(String text) {
    var line = LINE.matcher(text);
    if (!line.find()) {
      return text;
    }
    var names = NAMES.matcher(text);
    var value = names.find() ? names.group(1).replace("''", "'").replace("\\\\", "\\") : "";
    var slots = AwaitedSlots.of(StandbyNames.parse(value).orElse(StandbyNames.HOLD));
    return line.replaceFirst("%s = '%s'%s".formatted(PARAMETER, String.join(",", slots), COMMENT));
  }
}
