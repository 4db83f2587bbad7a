package dev.matriarch.app.cli.table;

/** How a command prints its rows. */
public enum OutputFormat {
  PRETTY,
  TSV,
  JSON,
  YAML,
  YML
}
