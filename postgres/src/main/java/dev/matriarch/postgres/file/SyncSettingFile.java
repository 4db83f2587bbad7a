package dev.matriarch.postgres.file;

import dev.matriarch.protocol.sync.ActiveStandbyNames;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records, across restarts of the agent, which values of {@code synchronous_standby_names} some
 * PostgreSQL process may still be using. A value is added before it is written to the
 * configuration, and removed only once no process can be using it.
 *
 * @param controlDir the agent's own directory, outside the data directory
 */
public record SyncSettingFile(Path controlDir) {
  public static final String PARAMETER = "synchronous_standby_names";

  private static final String NAME = "synchronous-standby-names";
  private static final String SETTLED = "settled";
  private static final String UNSETTLED = "unsettled";
  private static final int HEAD = 2;

  /** The result of reading the file. */
  public sealed interface Reading {
    record Noted(ActiveStandbyNames inUse) implements Reading {}

    /** The agent has never set the parameter, so the operator's value applies. */
    record Nothing() implements Reading {}

    /** The file is unreadable or damaged, so any value may be in use. */
    record Unreadable(String reason) implements Reading {}
  }

  public Reading read() {
    try {
      var lines = Files.readAllLines(file(), StandardCharsets.UTF_8);
      return parse(lines)
          .<Reading>map(Reading.Noted::new)
          .orElseGet(() -> new Reading.Unreadable(file() + " is damaged"));
    } catch (NoSuchFileException e) {
      return new Reading.Nothing();
    } catch (IOException e) {
      return new Reading.Unreadable("could not read %s: %s".formatted(file(), e));
    }
  }

  /**
   * The value to write to the configuration; empty to keep the operator's. If the file is
   * unreadable, this is a value that blocks commits until the agent sets the correct one.
   */
  public Optional<StandbyNames> forConfiguration() {
    return switch (read()) {
      case Reading.Noted(var inUse) -> Optional.of(inUse.newest());
      case Reading.Nothing _ -> Optional.empty();
      case Reading.Unreadable _ -> Optional.of(StandbyNames.HOLD);
    };
  }

  /** Durable when the call returns. */
  public void note(ActiveStandbyNames inUse) throws IOException {
    var text = new StringBuilder(inUse.settled() ? SETTLED : UNSETTLED).append('\n');
    text.append(inUse.goal().format()).append('\n');
    inUse.values().forEach(it -> text.append(it.format()).append('\n'));
    DurableFiles.replace(file(), text.append("end\n").toString());
  }

  private static Optional<ActiveStandbyNames> parse(List<String> lines) {
    var wellFormed =
        lines.size() > HEAD + 1
            && (lines.getFirst().equals(SETTLED) || lines.getFirst().equals(UNSETTLED))
            && lines.getLast().equals("end");
    if (!wellFormed) {
      return Optional.empty();
    }
    var values = new ArrayList<StandbyNames>();
    for (var line : lines.subList(1, lines.size() - 1)) {
      StandbyNames.parse(line).ifPresent(values::add);
    }
    return values.size() < lines.size() - 2
        ? Optional.empty()
        : Optional.of(
            new ActiveStandbyNames(
                lines.getFirst().equals(SETTLED),
                values.getFirst(),
                values.subList(1, values.size())));
  }

  private Path file() {
    return controlDir.resolve(NAME);
  }
}
