package dev.matriarch.config.yaml;

/**
 * The source of a value, if it is not the single configuration file.
 *
 * @param name an environment variable, or one of several files
 * @param hasLines whether messages include line numbers
 */
public record Origin(String name, boolean hasLines) {
  public static Origin file(String name) {
    return new Origin(name, true);
  }

  public static Origin variable(String name) {
    return new Origin(name, false);
  }
}
