package dev.matriarch.app.agent;

import java.security.NoSuchAlgorithmException;
import javax.crypto.Mac;

/**
 * Preloads files that the JVM reads lazily from its installation directory. A Java update may
 * remove or replace that directory while the agent is running.
 */
final class JavaFiles {
  private JavaFiles() {}

  /**
   * Loads the cryptography for SCRAM. Everything else is loaded during startup, but the first login
   * to PostgreSQL may come much later, and a failure to load would be permanent.
   */
  static void load() {
    try {
      var _ = Mac.getInstance("HmacSHA256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(
          "this Java runtime lacks HmacSHA256, which PostgreSQL authentication requires", e);
    }
  }
}
