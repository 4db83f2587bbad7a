package dev.matriarch.protocol.etcd.key;

import java.util.Optional;

/**
 * An etcd key as it was read.
 *
 * @param value absent if the key does not exist or cannot be parsed
 * @param modified the revision of its last write, or 0 if it does not exist
 */
public record Entry<T>(Optional<T> value, long modified) {
  public static <T> Entry<T> absent() {
    return new Entry<>(Optional.empty(), 0);
  }

  /** Whether the key exists but cannot be parsed. */
  public boolean isUnreadable() {
    return value.isEmpty() && modified > 0;
  }
}
