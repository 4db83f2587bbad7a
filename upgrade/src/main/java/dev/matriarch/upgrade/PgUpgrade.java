package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.ShortLines;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs {@code pg_upgrade --link} between two scratch clusters.
 *
 * @param losesSlots the logical slots that pg_upgrade refuses are dropped from {@code old}
 */
record PgUpgrade(ScratchCluster old, ScratchCluster next, boolean losesSlots) {
  /** The beginning of a note about the data itself. */
  static final String WARNS = "pg_upgrade warns: ";

  private static final Pattern WARNING =
      Pattern.compile("(?ms) warning$(.*?)(?=^[^\\n]* (ok|notice|warning)$|\\z)");
  private static final Pattern REFUSED_SLOT =
      Pattern.compile("(?m)^The slot \"([a-z0-9_]+)\" (has not consumed|is invalid)");
  private static final int FIRST_WITH_NO_SYNC = 15;
  private static final int LINES_MAX = 12;
  private static final int SCRIPT_LINES_MAX = 100;
  private static final Pattern STEP = Pattern.compile("([A-Z].*?) +ok");
  private static final Pattern NOISE =
      Pattern.compile(
          "\\*failure\\*|(Consult the last|the probable cause|Failure, exiting|child process).*");
  private static final Pattern NAMED_FILE =
      Pattern.compile("(?m)(?:\"|^ +)([^\"\n]+\\.(?:log|txt))\\b");

  /**
   * Blocks, and leaves it to the caller to flush the result.
   *
   * @param progress gets each step that has ended
   * @return what is left for the operator to do
   */
  List<String> run(Consumer<String> progress) throws IOException {
    var programs = next.programs();
    var argv =
        new ArrayList<>(
            List.of(
                programs.path("pg_upgrade"),
                "--link",
                // For the files that its warnings name.
                "--retain",
                "--jobs=" + Math.min(8, Runtime.getRuntime().availableProcessors()),
                "--username=" + next.facts().installUser(),
                "--socketdir=" + next.work(),
                "--old-bindir=" + old.programs().tools().binaries().directory(),
                "--new-bindir=" + programs.tools().binaries().directory(),
                "--old-datadir=" + old.directory(),
                "--new-datadir=" + next.directory()));
    if (programs.major() >= FIRST_WITH_NO_SYNC) {
      argv.add("--no-sync");
    }
    // The old version would refuse the options of the new one.
    var result =
        old.programs().command(next.work(), argv).run(PostgresHost.LOCAL_WORK, new Steps(progress));
    if (result instanceof PgCommand.Result.Exited(var code, var output, var said) && code != 0) {
      var reason = explanation(output, said);
      var slots = REFUSED_SLOT.matcher(reason).results().map(it -> it.group(1)).toList();
      if (slots.isEmpty()) {
        throw new StepFailure("pg_upgrade failed: " + reason);
      }
      if (!losesSlots) {
        throw new StepFailure(
            "pg_upgrade refused logical slots that are invalid or have unconfirmed changes: %s. Stop the writes, let the consumers catch up, and try again. %s"
                .formatted(String.join(", ", slots), LogicalConsumers.WAY_OUT));
      }
      return runWithout(slots, progress);
    }
    StepFailure.unless(PgCommand.of(Optional.empty(), argv).outcome(result));
    var notes = new ArrayList<String>();
    if (result instanceof PgCommand.Result.Exited(_, var output, _)) {
      for (var warning : WARNING.matcher(output).results().map(it -> it.group(1)).toList()) {
        notes.add(WARNS + head(warning.lines(), LINES_MAX) + namedFiles(warning, SCRIPT_LINES_MAX));
      }
    }
    deleteOutput();
    var script = next.work().resolve("update_extensions.sql");
    if (Files.exists(script)) {
      notes.add(extensionUpdates(script));
    }
    return notes;
  }

  private void deleteOutput() throws IOException {
    UpgradeDirectories.delete(next.directory().resolve("pg_upgrade_output.d"));
  }

  /** A script that is too long to be shown completely is replaced by a query. */
  private static String extensionUpdates(Path script) throws IOException {
    var statements = head(script, lines -> lines, SCRIPT_LINES_MAX + 1);
    return statements.lines().count() <= SCRIPT_LINES_MAX
        ? "Extensions have newer versions. To update them, run in psql:\n" + statements
        : """
        Extensions have newer versions. To update them, run in psql, in each database:
        SELECT format('ALTER EXTENSION %I UPDATE', name) FROM pg_available_extensions WHERE installed_version <> default_version \\gexec\
        """;
  }

  /** pg_upgrade checks the slots before it changes either cluster. */
  private List<String> runWithout(List<String> slots, Consumer<String> progress)
      throws IOException {
    var notes = new ArrayList<String>();
    for (var slot : slots) {
      UpgradeDirectories.delete(old.directory().resolve("pg_replslot").resolve(slot).toRealPath());
      notes.add(
          "The logical slot %s was dropped with unconfirmed changes. Synchronize its consumer again."
              .formatted(slot));
    }
    deleteOutput();
    notes.addAll(run(progress));
    return notes;
  }

  private String explanation(String output, String said) throws IOException {
    var lines = output.lines().toList();
    var first = lines.size();
    while (first > 0 && !STEP.matcher(lines.get(first - 1)).matches()) {
      first--;
    }
    var failure = String.join("\n", lines.subList(first, lines.size()));
    var text =
        failure.isBlank()
            ? said
            : head(failure.lines().filter(NOISE.asMatchPredicate().negate()), LINES_MAX);
    return (text + namedFiles(failure, LINES_MAX)).strip();
  }

  /** The beginning of each file that the output names, because they are deleted next. */
  private String namedFiles(String output, int linesMax) throws IOException {
    var text = new StringBuilder();
    for (var name :
        NAMED_FILE.matcher(output).results().map(it -> it.group(1)).distinct().toList()) {
      var file = next.work().resolve(name);
      if (Files.isRegularFile(file)) {
        UnaryOperator<Stream<String>> wanted =
            all ->
                all.dropWhile(
                        it -> name.endsWith(".log") && !it.matches(".*(ERROR|FATAL|error):.*"))
                    .filter(it -> !it.startsWith("--") && !it.contains("binary_upgrade_"));
        text.append('\n').append(head(file, wanted, linesMax));
      }
    }
    return text.toString();
  }

  private static String head(Path file, UnaryOperator<Stream<String>> wanted, int max)
      throws IOException {
    try (var reader = ShortLines.of(file)) {
      return head(wanted.apply(reader.lines()), max);
    }
  }

  private static String head(Stream<String> lines, int max) {
    return lines
        .filter(it -> !it.isBlank())
        .limit(max)
        .map(it ->
            it.length() > 400 ? it.substring(0, 400) + "..." : it.replaceAll(" {2,}", " ").strip())
        .collect(Collectors.joining("\n"));
  }

  private record Steps(Consumer<String> progress) implements PgCommand.Listener {
    @Override
    public boolean consumeProgress(String line) {
      return false;
    }

    @Override
    public void printed(String line) {
      var step = STEP.matcher(line);
      if (step.matches() && !line.startsWith("Checking")) {
        progress.accept(step.group(1));
      }
    }
  }
}
