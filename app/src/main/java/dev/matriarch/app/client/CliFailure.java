package dev.matriarch.app.client;

import java.util.Optional;

/** A command could not do its work; the message is for the operator and says what to do. */
public final class CliFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  public CliFailure(String message) {
    super(message);
  }

  public CliFailure(String message, Throwable cause) {
    super(message, cause);
  }

  /** For an {@link InterruptedException}; restores the thread's interrupt status. */
  public static CliFailure interrupted() {
    Thread.currentThread().interrupt();
    return new CliFailure("interrupted");
  }

  public static void ifRefused(Optional<String> refusal) {
    if (refusal.isPresent()) {
      throw new CliFailure(refusal.get());
    }
  }
}
