package dev.matriarch.actors.password;

import dev.matriarch.config.password.RotationFile;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.protocol.password.Rotations;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This member's rotations. For any thread. */
public final class RotationStore {
  private static final Logger LOG = LoggerFactory.getLogger(RotationStore.class);

  private final RotationFile file;
  private final Consumer<Rotations> apply;
  private volatile Rotations stored = Rotations.NONE;

  /**
   * @param apply puts rotations into effect in the agent's settings
   */
  public RotationStore(Path agentDir, Consumer<Rotations> apply) {
    this.apply = apply;
    file = RotationFile.in(agentDir);
    try {
      stored = file.read();
    } catch (IOException _) {
      // Loading the configuration has warned of this, and the other members send theirs.
    }
  }

  public Rotations get() {
    return stored;
  }

  /** Keeps what is newer. On return it is on disk and in effect. */
  synchronized void merge(Rotations other) throws IOException {
    var before = stored;
    var merged = before.merge(other);
    if (merged.equals(before)) {
      return;
    }
    DurableFiles.replace(file.path(), RotationFile.text(merged));
    stored = merged;
    apply.accept(merged);
    merged
        .accounts()
        .forEach((account, it) -> {
          if (!before.of(account).equals(Optional.of(it))) {
            LOG.info(
                "rotation {} of the {} password is {}",
                it.serial(),
                account.text(),
                it.phase().name().toLowerCase(Locale.ROOT));
          }
        });
  }
}
