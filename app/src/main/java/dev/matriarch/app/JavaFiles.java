package dev.matriarch.app;

import java.security.NoSuchAlgorithmException;
import javax.crypto.Mac;

/**
 * What the JVM reads from its own directory only when it is needed first. An update of Java takes
 * the directory away, or puts other files there, while the agent goes on.
 */
final class JavaFiles {
  private JavaFiles() {}

  /**
   * Reads it now. All else that an agent needs it has needed by the time that it runs; but its
   * first login to PostgreSQL may come much later, and would fail from then on.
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
