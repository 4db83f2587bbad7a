package dev.matriarch.app.cli.dsn;

import java.util.Locale;

/** The ways on which an application reaches the cluster. */
enum Route {
  DIRECT,
  READ,
  POOLED,
  VIRTUAL_IP,
  HOST_LIST;

  /** The value of {@code --route}, which picocli accepts beside the constant's name. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
