package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Flushes the file systems of a data directory, its WAL and its tablespaces. PostgreSQL does so at
 * startup only after a crash, and not for a copy of cleanly stopped data.
 */
public record DataFlush(Path directory) {
  public Outcome run(Duration timeout) throws IOException {
    var real = directory.toRealPath();
    var argv = new ArrayList<>(List.of("sync", "--file-system", real.toString()));
    LinkedDirectory.of(real).forEach(it -> argv.add(it.target().toString()));
    return PgCommand.of(Optional.empty(), argv).runToSuccess(timeout);
  }
}
