package dev.matriarch.app.tls;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.condition.ConditionCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the member's certificate in effect on to PostgreSQL and PgBouncer, and reports it to the
 * other members.
 */
public final class OwnCertificate {
  private static final Logger LOG = LoggerFactory.getLogger(OwnCertificate.class);

  private final AgentSettings settings;
  private final Runnable reloadServers;

  private OwnCertificate(AgentSettings settings, Runnable reloadServers) {
    this.settings = settings;
    this.reloadServers = reloadServers;
  }

  /**
   * Call it before PostgreSQL starts.
   *
   * @param reloadServers is called when {@code member.pem} has changed
   */
  public static void maintain(
      AgentTls tls, AgentSettings settings, Problems problems, Runnable reloadServers) {
    tls.store().problem().ifPresent(LOG::warn);
    var own = new OwnCertificate(settings, reloadServers);
    tls.follow(credentials -> {
      settings
          .postgresql()
          .ifPresent(it ->
              problems.report(
                  ConditionCode.CERTIFICATE_PROBLEM,
                  "member.pem",
                  own.write(text(credentials), it.dataDir())));
      var certificate = credentials.chain().getFirst();
      tls.store()
          .use(
              new HeldCertificate(
                  settings.name(),
                  Certificates.facts(certificate),
                  false,
                  Certificates.encode(certificate)));
    });
  }

  /** Whether {@code member.pem} has these credentials. */
  public static boolean isWritten(Credentials credentials, AgentSettings settings) {
    return has(settings.cluster().servedFile(), text(credentials));
  }

  /** One file, so that a server never reads a certificate with the wrong key. */
  private static String text(Credentials credentials) {
    return credentials.chain().stream().map(Certificates::pem).collect(Collectors.joining())
        + Certificates.pem("PRIVATE KEY", credentials.key().getEncoded());
  }

  private static boolean has(Path file, String text) {
    try {
      return Files.readString(file).equals(text);
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns why it failed. */
  private Optional<String> write(String text, Path dataDir) {
    var file = settings.cluster().servedFile();
    if (has(file, text)) {
      return Optional.empty();
    }
    var agentDir = settings.cluster().dataDir();
    try {
      AgentDirectory.prepare(agentDir);
      AtomicWriter.at(file).ownedBy(OsUser.of(dataDir).fileOwner()).replace(text);
      reloadServers.run();
      return Optional.empty();
    } catch (IOException | UncheckedIOException | IllegalStateException e) {
      return Optional.of(
          "could not write %s, so PostgreSQL and PgBouncer keep their certificate: %s"
              .formatted(file, e.getMessage()));
    }
  }
}
