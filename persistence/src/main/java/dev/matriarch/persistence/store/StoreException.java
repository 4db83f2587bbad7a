package dev.matriarch.persistence.store;

import dev.matriarch.persistence.store.etcd.EtcdException.Kind;

/** The store does not answer, or not to us. The message is for people, and names the cause. */
public final class StoreException extends Exception {
  private static final long serialVersionUID = 1;

  private final Kind kind;

  StoreException(String message, Kind kind) {
    super(message);
    this.kind = kind;
  }

  /**
   * The store answers, and refuses until somebody changes something, such as a password: an agent
   * that has just been started need not wait for that.
   */
  public boolean isRefusal() {
    return kind == Kind.REFUSED || isFull();
  }

  /** Whether the store has rejected the request for lack of space. */
  public boolean isFull() {
    return kind == Kind.FULL;
  }
}
