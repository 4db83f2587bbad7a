package dev.matriarch.config.yaml;

/**
 * How much input the readers accept; {@code docs/reference/configuration-file.md} has the same
 * table. They apply to new input only: what the cluster has stored already is read whatever its
 * size.
 */
public final class Limits {
  /** All files and variables together, before and after aliases are expanded. */
  public static final int YAML_BYTES = 512 * 1024;

  public static final int REQUEST_BYTES = 64 * 1024;

  /**
   * As compact JSON. The whole must fit into a request, also with {@code pause} added, and into one
   * message between agents together with a full history.
   */
  public static final int SETTINGS_BYTES = 60 * 1024;

  /** As compact JSON. Tags are part of the status that a member sends every second. */
  public static final int TAGS_BYTES = 16 * 1024;

  /** Up to this size an existing member keeps its tags; more might not fit into one message. */
  public static final int TAGS_BYTES_SENDABLE = 128 * 1024;

  /** Scalars, lists and sections of a configuration; keys are not counted. */
  public static final int VALUES = 10_000;

  /** Lists and sections within each other, the outermost one included. */
  public static final int DEPTH = 32;

  /** Characters of a key in a request, or of a key with its sections in YAML. */
  public static final int KEY_LENGTH = 300;

  /** Characters of a number. */
  public static final int NUMBER_LENGTH = 100;

  private Limits() {}

  /** Whether it has no unpaired surrogate, which an escape can produce and UTF-8 cannot encode. */
  public static boolean isUnicode(String text) {
    return text.codePoints().noneMatch(it -> Character.getType(it) == Character.SURROGATE);
  }
}
