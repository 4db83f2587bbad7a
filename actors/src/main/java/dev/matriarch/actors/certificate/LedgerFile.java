package dev.matriarch.actors.certificate;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.certificate.CertificateLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** {@code certificates.json} in the agent's directory. Commands read it too. */
public record LedgerFile(Path agentDir) {
  public Path path() {
    return agentDir.resolve("certificates.json");
  }

  /** An empty ledger if there is no file, and nothing if the file is unreadable or damaged. */
  public Optional<CertificateLedger> read() {
    try {
      return Files.isRegularFile(path())
          ? Optional.ofNullable(
              PlainJson.COMPLETE.readValue(RootAccess.read(path()), CertificateLedger.class))
          : Optional.of(CertificateLedger.EMPTY);
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
