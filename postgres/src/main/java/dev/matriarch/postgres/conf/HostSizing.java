package dev.matriarch.postgres.conf;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.HostSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code postgresql.host_percent}. The size of the host is recorded when PostgreSQL starts,
 * so that a changed limit or a restarted agent changes nothing for a running server.
 */
public record HostSizing(AgentSettings agent, DynamicSettings dynamic, HostMemory memory) {
  private static final Logger LOG = LoggerFactory.getLogger(HostSizing.class);

  public HostSizing(AgentSettings agent, DynamicSettings dynamic) {
    this(agent, dynamic, HostMemory.OWN);
  }

  /**
   * Those that the operator has not configured. ALTER SYSTEM overrides them as it does any other.
   */
  public SortedMap<String, String> parameters() {
    return dynamic.hostPercent() == 0 ? new TreeMap<>() : unset(size(), dynamic.hostPercent());
  }

  /** What takes effect of the parameters for that size. */
  public SortedMap<String, String> effective(HostSize size, int percent) {
    var parameters = unset(size, percent);
    var altered = settings().dataDir().resolve(PgConf.AUTO);
    parameters.keySet().removeIf(it -> Files.exists(altered) && PgConf.sets(altered, it));
    return parameters;
  }

  private SortedMap<String, String> unset(HostSize size, int percent) {
    var configured = EffectiveParameters.of(dynamic, settings(), agent.scope());
    var parameters =
        size.parameters(
            percent,
            Quantity.integer(configured.getOrDefault("max_connections", "")).orElseThrow());
    parameters.keySet().removeAll(configured.keySet());
    parameters.keySet().removeAll(ChosenParameters.in(ConfLocation.of(settings())));
    return parameters;
  }

  /** Records the size of the host, unless a running server was sized for an earlier one. */
  public void refresh() {
    try {
      if (dynamic.hostPercent() == 0) {
        Files.deleteIfExists(file());
      } else if (recorded().isEmpty() || RunningPostmaster.find(settings().dataDir()).isEmpty()) {
        record(measure());
      }
    } catch (IOException e) {
      LOG.warn("could not record the size of the host in {}: {}", file(), e.toString());
    }
  }

  private void record(HostSize size) throws IOException {
    if (!recorded().equals(Optional.of(size))) {
      DurableFiles.replace(
          file(),
          "%s %s %s %s\n"
              .formatted(size.memory(), size.limit(), size.sharedMemory(), size.walVolume()));
      LOG.info(text());
    }
  }

  public String text() {
    var size = size();
    var values =
        effective(size, dynamic.hostPercent()).entrySet().stream().map(Object::toString).toList();
    return "PostgreSQL is sized for %d MB of memory and a WAL volume of %d MB: %s"
        .formatted(
            size.budget(dynamic.hostPercent()),
            size.walVolume(),
            values.isEmpty() ? "all parameters are overridden" : String.join(", ", values));
  }

  /** The size that the parameters follow. */
  public HostSize size() {
    return recorded().orElseGet(this::measure);
  }

  /** The present size. */
  public HostSize measure() {
    return new HostSize(
        megabytes(memory.total()),
        megabytes(memory.limit()),
        volume(Path.of("/dev/shm")),
        volume(settings().dataDir().resolve("pg_wal")));
  }

  private static long volume(Path directory) {
    return megabytes(directory.toFile().getTotalSpace());
  }

  /** Rounded to five binary digits, because a kernel update changes the total slightly. */
  private static long megabytes(long bytes) {
    var exact = bytes >> 20;
    return exact - exact % Math.max(1, Long.highestOneBit(exact) / 16);
  }

  private Optional<HostSize> recorded() {
    try {
      return Optional.of(Files.readString(file()).strip())
          .filter(it -> it.matches("\\d{1,15}( \\d{1,15}){3}"))
          .map(it -> Stream.of(it.split(" ", -1)).map(Long::valueOf).toList())
          .map(it -> new HostSize(it.get(0), it.get(1), it.get(2), it.get(3)));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private Path file() {
    return AgentDirectory.control(agent.cluster().dataDir()).resolve("host-size");
  }

  private PostgresSettings settings() {
    return agent.postgresql().orElseThrow();
  }
}
