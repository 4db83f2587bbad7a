package dev.matriarch.backup.drop;

import java.util.LinkedHashMap;
import java.util.Map;

/** Forgets the entries that were used longest ago, so that no catalog can fill the agent's heap. */
final class RecentEntries<K, V> extends LinkedHashMap<K, V> {
  private static final long serialVersionUID = 1;
  private static final int SIZE_MAX = 100_000;

  RecentEntries() {
    super(16, 0.75f, true);
  }

  @Override
  protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
    return size() > SIZE_MAX;
  }
}
