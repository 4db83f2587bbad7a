package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Value;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Reads some lists and appends to others, in one transaction. A list shows the order of all its
 * writes, from which the checks derive the dependencies between the transactions.
 *
 * @param elements shared by all clients, so that each element identifies its transaction
 */
record Lists(AtomicLong elements, Random random) implements Work {
  /** Few lists are in use at a time, so that transactions conflict. */
  private static final int IN_USE = 4;

  /** After this many transactions a new list replaces the oldest, so that reads stay short. */
  private static final int RENEWAL = 32;

  private static final String READ = "SELECT elements FROM chaos_lists WHERE id = ?";
  private static final String APPEND =
      """
      INSERT INTO chaos_lists AS old VALUES (?, ARRAY[?::bigint])
      ON CONFLICT (id) DO UPDATE SET elements = old.elements || excluded.elements
      RETURNING %s\
      """
          .formatted(Tables.TIMELINE);

  @Override
  public Request next() {
    var element = elements.incrementAndGet();
    var oldest = Math.toIntExact(element / RENEWAL);
    var append = new Kind.ListAppend(choose(oldest), choose(oldest), element);
    return new Request(append, new Transaction(connection -> run(connection, append)));
  }

  private List<Integer> choose(int oldest) {
    return random.ints(2, oldest, oldest + IN_USE).distinct().boxed().toList();
  }

  private static Value run(Connection connection, Kind.ListAppend append) throws SQLException {
    var read = new HashMap<Integer, List<Long>>();
    for (var list : append.reads()) {
      try (var query = connection.prepareStatement(READ)) {
        query.setInt(1, list);
        try (var row = query.executeQuery()) {
          read.put(list, row.next() ? elementsOf(row) : List.of());
        }
      }
    }
    var timeline = 0;
    for (var list : append.appends()) {
      try (var insert = connection.prepareStatement(APPEND)) {
        insert.setInt(1, list);
        insert.setLong(2, append.element());
        try (var row = insert.executeQuery()) {
          row.next();
          timeline = row.getInt(1);
        }
      }
    }
    return new Value.Lists(read, timeline);
  }

  static List<Long> elementsOf(ResultSet row) throws SQLException {
    return Stream.of((Long[]) row.getArray("elements").getArray()).toList();
  }
}
