package dev.matriarch.persistence.store.etcd;

/** Etcd has not done what it was asked for. The message is for people, and names the cause. */
public final class EtcdException extends Exception {
  private static final long serialVersionUID = 1;

  /** What is known. */
  public enum Kind {
    /** No member answers. A change may be made all the same, or be made yet. */
    SILENT,
    /** There is no such lease any more; nothing has changed. */
    LEASE_GONE,
    /** The database has reached its quota: etcd answers reads and renews leases only. */
    FULL,
    /** Etcd answers, and will not do it until somebody changes something there or in the file. */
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
