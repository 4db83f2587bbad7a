package dev.matriarch.app.table;

/** How a command prints its rows. */
public enum OutputFormat {
  PRETTY,
  TSV,
  JSON,
  YAML,
  YML
}
