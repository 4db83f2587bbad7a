package dev.matriarch.protocol.model;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Immutable copies of small sets and maps that keep their iteration order. The order of {@link
 * Set#copyOf} and {@link Map#copyOf} differs between JVM runs, and decisions must be deterministic.
 */
public final class OrderedCopy {
  private OrderedCopy() {}

  @SuppressWarnings("unchecked") // an immutable set is covariant
  public static <T> Set<T> set(Collection<? extends T> values) {
    if (values instanceof Values<?>) {
      return (Set<T>) values;
    }
    return new Values<>(
        List.copyOf(values instanceof Set<?> ? values : new LinkedHashSet<>(values)));
  }

  @SuppressWarnings("unchecked") // an immutable map is covariant
  public static <K, V> Map<K, V> map(Map<? extends K, ? extends V> values) {
    if (values instanceof Entries<?, ?>) {
      return (Map<K, V>) values;
    }
    return new Entries<>(
        new Values<>(
            values.entrySet().stream()
                .<Map.Entry<K, V>>map(it -> Map.entry(it.getKey(), it.getValue()))
                .toList()));
  }

  /** A list is smaller than a hash table, and with a handful of values as fast. */
  private static final class Values<T> extends AbstractSet<T> {
    private final List<T> values;

    Values(List<T> values) {
      this.values = values;
    }

    @Override
    public Iterator<T> iterator() {
      return values.iterator();
    }

    @Override
    public int size() {
      return values.size();
    }
  }

  private static final class Entries<K, V> extends AbstractMap<K, V> {
    private final Set<Map.Entry<K, V>> entries;

    Entries(Set<Map.Entry<K, V>> entries) {
      this.entries = entries;
    }

    @Override
    public Set<Map.Entry<K, V>> entrySet() {
      return entries;
    }
  }
}
