package dev.matriarch.app.cli.dsn;

import java.util.Locale;

/** The routes on which an application has one address. */
enum Route {
  POOLED,
  DIRECT,
  READ,
  VIRTUAL_IP;

  /** The value of {@code --route}, which picocli accepts beside the constant's name. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
