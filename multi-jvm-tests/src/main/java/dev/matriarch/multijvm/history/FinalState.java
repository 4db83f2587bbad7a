package dev.matriarch.multijvm.history;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A node's table contents after all clients have stopped and it has replayed all WAL.
 *
 * @param keys the keys of the inserted rows
 * @param registers those that differ from their initial value
 * @param accounts the balances, in account order
 */
public record FinalState(
    String node,
    int timeline,
    SortedSet<Long> keys,
    SortedMap<Integer, Long> registers,
    List<Long> accounts,
    long counter,
    SortedMap<Integer, List<Long>> lists) {
  public FinalState {
    keys = Collections.unmodifiableSortedSet(new TreeSet<>(keys));
    registers = Collections.unmodifiableSortedMap(new TreeMap<>((Map<Integer, Long>) registers));
    accounts = List.copyOf(accounts);
    lists = Collections.unmodifiableSortedMap(new TreeMap<>(lists));
  }
}
