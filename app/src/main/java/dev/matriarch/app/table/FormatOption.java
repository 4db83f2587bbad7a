package dev.matriarch.app.table;

import picocli.CommandLine.Option;

/** The option {@code --format}. */
public final class FormatOption {
  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES}.")
  private OutputFormat format = OutputFormat.PRETTY;

  public OutputFormat get() {
    return format;
  }
}
