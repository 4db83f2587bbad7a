package dev.matriarch.persistence.store;

import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreLease;
import dev.matriarch.protocol.store.key.StoreWrite;
import java.time.Duration;
import java.util.Optional;

/** The keys of one cluster in the DCS. The methods block, and are thread-safe. */
public interface Store extends AutoCloseable {
  /**
   * Reads all keys at one revision, linearizably.
   *
   * @throws StoreException if no etcd member responds in time
   */
  StoreKeys read() throws StoreException;

  /**
   * Renews a lease.
   *
   * @return empty if it has expired
   * @throws StoreException if no etcd member responds in time
   */
  Optional<StoreLease> renew(long lease) throws StoreException;

  /**
   * Creates a lease.
   *
   * @param ttl rounded up to whole seconds
   * @throws StoreException if no etcd member responds in time
   */
  StoreLease grant(Duration ttl) throws StoreException;

  /** Runs a transaction. It is never retried if it may have been applied. */
  StoreWrite.Outcome write(StoreWrite write);

  /**
   * Calls back whenever a key may have changed, and regularly while the watch is broken. The caller
   * has to read the keys.
   */
  void watch(Runnable onChange);

  @Override
  void close();
}
