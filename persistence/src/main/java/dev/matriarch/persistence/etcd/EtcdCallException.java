package dev.matriarch.persistence.etcd;

import dev.matriarch.persistence.etcd.client.EtcdException.Kind;

/** A request to etcd was refused or not answered. The message gives operators the cause. */
public final class EtcdCallException extends Exception {
  private static final long serialVersionUID = 1;

  private final Kind kind;

  EtcdCallException(String message, Kind kind) {
    super(message);
    this.kind = kind;
  }

  /**
   * Whether etcd will keep refusing until an operator corrects something, such as a password. A
   * starting agent need not wait then.
   */
  public boolean isRefusal() {
    return kind == Kind.REFUSED || isFull();
  }

  /** Whether etcd has rejected the request for lack of space. */
  public boolean isFull() {
    return kind == Kind.FULL;
  }
}
