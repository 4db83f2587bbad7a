package dev.matriarch.persistence.etcd;

import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import java.time.Duration;
import java.util.Optional;

/** The keys of one cluster in the DCS. The methods block, and are thread-safe. */
public interface Store extends AutoCloseable {
  /**
   * Reads all keys at one revision, linearizably.
   *
   * @throws EtcdCallException if no etcd member responds in time
   */
  EtcdKeys read() throws EtcdCallException;

  /**
   * Renews a lease.
   *
   * @return empty if it has expired
   * @throws EtcdCallException if no etcd member responds in time
   */
  Optional<KeyLease> renew(long lease) throws EtcdCallException;

  /**
   * Creates a lease.
   *
   * @param ttl rounded up to whole seconds
   * @throws EtcdCallException if no etcd member responds in time
   */
  KeyLease grant(Duration ttl) throws EtcdCallException;

  /** Runs a transaction. It is never retried if it may have been applied. */
  EtcdWrite.Outcome write(EtcdWrite write);

  /**
   * Calls back whenever a key may have changed, and regularly while the watch is broken. The caller
   * has to read the keys.
   */
  void watch(Runnable onChange);

  /** Reads the size of etcd's databases. What etcd does not reveal is left out. */
  EtcdSpace space();

  @Override
  void close();
}
