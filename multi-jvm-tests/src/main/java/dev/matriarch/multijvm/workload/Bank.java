package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.InitialData;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Value;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Transfers money between accounts. The client computes the new balances, so a lost update changes
 * the total; serializable isolation must prevent that.
 */
final class Bank implements Work {
  private static final String BALANCES =
      "SELECT array_agg(balance ORDER BY id), %s FROM chaos_accounts".formatted(Tables.TIMELINE);
  private static final int LOOK_EVERY = 5;

  private final Random random;

  Bank(Random random) {
    this.random = random;
  }

  @Override
  public Request next() {
    if (random.nextInt(LOOK_EVERY) == 0) {
      return balances();
    }
    var from = random.nextInt(InitialData.ACCOUNTS);
    var to = (from + 1 + random.nextInt(InitialData.ACCOUNTS - 1)) % InitialData.ACCOUNTS;
    var transfer = new Kind.Transfer(from, to, 1 + random.nextInt(20));
    return new Request(transfer, new Transaction(it -> transfer(it, transfer)));
  }

  /** Reads all balances in one statement, and so in one snapshot. */
  static Request balances() {
    return new Request(new Kind.Balances(), Step.of(BALANCES, Bank::accounts));
  }

  private static Value accounts(ResultSet row) throws SQLException {
    return new Value.Accounts(
        Stream.of((Long[]) row.getArray(1).getArray()).toList(), row.getInt(2));
  }

  private static Value transfer(Connection connection, Kind.Transfer transfer) throws SQLException {
    var from = balance(connection, transfer.from());
    var to = balance(connection, transfer.to());
    var amount = Math.min(from, transfer.amount());
    store(connection, transfer.from(), from - amount);
    return store(connection, transfer.to(), to + amount);
  }

  private static long balance(Connection connection, int account) throws SQLException {
    try (var question =
        connection.prepareStatement("SELECT balance FROM chaos_accounts WHERE id = ?")) {
      question.setInt(1, account);
      try (var answer = question.executeQuery()) {
        answer.next();
        return answer.getLong(1);
      }
    }
  }

  private static Value store(Connection connection, int account, long balance) throws SQLException {
    try (var update =
        connection.prepareStatement(
            "UPDATE chaos_accounts SET balance = ? WHERE id = ? RETURNING " + Stored.COLUMNS)) {
      update.setLong(1, balance);
      update.setInt(2, account);
      try (var answer = update.executeQuery()) {
        answer.next();
        return Stored.of(answer);
      }
    }
  }
}
