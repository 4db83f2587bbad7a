package dev.matriarch.actors.certificate;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.certificate.CertificateFacts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest certificate of each operator who has logged in on this member, in {@code
 * operators.json}. It grants nothing: it lets a revocation check the name. For any thread.
 */
public final class OperatorLogins {
  private static final Logger LOG = LoggerFactory.getLogger(OperatorLogins.class);

  private final Path file;
  private final Map<String, CertificateFacts> byName = new ConcurrentHashMap<>();

  /** Reads the file. */
  OperatorLogins(Path agentDir) {
    file = agentDir.resolve("operators.json");
    try {
      if (Files.isRegularFile(file)) {
        PlainJson.COMPLETE
            .forType(CertificateFacts.class)
            .<CertificateFacts>readValues(RootAccess.read(file))
            .readAll()
            .forEach(this::keep);
      }
    } catch (IOException e) {
      LOG.warn("could not read {}; operators are recorded again at their next login", file);
    }
  }

  /** Does not block. */
  public void record(CertificateFacts certificate) {
    if (keep(certificate)) {
      BackgroundTask.start("operators", this::save);
    }
  }

  /** The certificates that have not expired, ordered by name. */
  public List<CertificateFacts> all() {
    var now = Instant.now().getEpochSecond();
    return byName.values().stream()
        .filter(it -> it.expires() > now)
        .sorted(Comparator.comparing(CertificateFacts::commonName))
        .toList();
  }

  private boolean keep(CertificateFacts certificate) {
    var before = byName.get(certificate.commonName());
    return !byName
        .merge(
            certificate.commonName(),
            certificate,
            (old, next) -> next.issued() > old.issued() ? next : old)
        .equals(before);
  }

  private synchronized void save() {
    try {
      DurableFiles.replace(file, PlainJson.MAPPER.writeValueAsString(all()) + "\n");
    } catch (IOException e) {
      LOG.warn("could not write {}: {}", file, e.toString());
    }
  }
}
