package dev.matriarch.config.yaml;

/** What the files and variables of one configuration have used of the {@link Limits}. */
final class YamlBudget {
  static final String TOO_LARGE =
      "The configuration is larger than the limit of %d kB.".formatted(Limits.YAML_BYTES / 1024);
  private static final String ALIASES = " Each alias is counted as a copy of its anchor.";

  private long read;
  private long parsed;
  private long values;
  private long expanded;

  /** Ends the reading at once; the message is for the operator. */
  static final class Exceeded extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Counted from 1; 0: the configuration as a whole. */
    final int line;

    Exceeded(String message, int line) {
      super(message, null, false, false);
      this.line = line;
    }
  }

  void read(String text) {
    read += text.length();
    if (read > Limits.YAML_BYTES) {
      throw new Exceeded(TOO_LARGE, 0);
    }
  }

  /** Counts a key or value before the parser allocates a node for it. */
  void parsed(int depth, int line) {
    nested(depth, line);
    if (++parsed > 2L * Limits.VALUES) {
      throw tooMany(line);
    }
  }

  /** Counts a value, once for each alias that refers to it. */
  void expanded(String path, int depth, int line) {
    nested(depth, line);
    if (path.length() > Limits.KEY_LENGTH) {
      throw new Exceeded(
          "A key, with the names of its sections, is longer than the limit of %d characters."
              .formatted(Limits.KEY_LENGTH),
          line);
    }
    if (++values > Limits.VALUES) {
      throw tooMany(line);
    }
  }

  /** Counts the length of a key or value, once for each alias that refers to it. */
  void expanded(String text, int line) {
    expanded += text.length();
    if (expanded > Limits.YAML_BYTES) {
      throw new Exceeded(TOO_LARGE + ALIASES, line);
    }
  }

  private static void nested(int depth, int line) {
    if (depth > Limits.DEPTH) {
      throw new Exceeded(
          "The configuration is nested deeper than the limit of %d levels.".formatted(Limits.DEPTH),
          line);
    }
  }

  private static Exceeded tooMany(int line) {
    return new Exceeded(
        "The configuration has more than the limit of %d values.".formatted(Limits.VALUES)
            + ALIASES,
        line);
  }
}
