package dev.matriarch.app.client;

import dev.matriarch.config.json.PlainJson;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.replacement.ResponseJson;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;

/**
 * Initializes slow libraries on another processor before a command needs them. The AOT cache holds
 * their classes, but not their state. Nothing waits for this work or depends on it.
 */
public final class Preloading {
  private Preloading() {}

  /** Jackson keeps the deserializers that it has built. */
  public static void json() {
    BackgroundTask.start(
        "preload JSON",
        () -> {
          var _ = PlainJson.COMPLETE.forType(CertificateLedger.class);
          var _ = ResponseJson.MAPPER.readerFor(ClusterReport.class);
          var _ = ResponseJson.MAPPER.readerFor(AgentReport.class);
        });
  }

  /** Every handshake uses the curve P-256, for which Java first computes a table. */
  static void tls() {
    BackgroundTask.start(
        "preload TLS",
        () -> {
          try {
            var keys = KeyPairGenerator.getInstance("EC");
            keys.initialize(new ECGenParameterSpec("secp256r1"));
            var _ = keys.generateKeyPair();
          } catch (GeneralSecurityException _) {
            // The handshake reports it.
          }
        });
  }
}
