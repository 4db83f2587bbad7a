package dev.matriarch.persistence.etcd.client;

/** A request to etcd has failed. The message gives operators the cause. */
public final class EtcdException extends Exception {
  private static final long serialVersionUID = 1;

  /** The kind of failure. */
  public enum Kind {
    /** No member responded. A write may have been applied, or may still be. */
    SILENT,
    /** There is no such lease any more; nothing has changed. */
    LEASE_GONE,
    /** The database has reached its quota: etcd answers reads and renews leases only. */
    FULL,
    /** The request is rejected until an operator changes etcd or the configuration file. */
    REFUSED
  }

  private final Kind kind;
  private final String sentence;

  EtcdException(Kind kind, String sentence) {
    super(sentence);
    this.kind = kind;
    this.sentence = sentence;
  }

  public Kind kind() {
    return kind;
  }

  /** The message. */
  public String sentence() {
    return sentence;
  }
}
