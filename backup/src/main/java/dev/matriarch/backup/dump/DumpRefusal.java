package dev.matriarch.backup.dump;

/** The copy cannot give what was requested, but can still serve another request. */
public final class DumpRefusal extends Exception {
  private static final long serialVersionUID = 1;

  DumpRefusal(String message) {
    super(message);
  }
}
