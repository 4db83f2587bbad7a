import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** pgjdbc in HikariCP. See drivers.sh. */
record WithHikari(HikariDataSource pool, boolean reads, String name) {
  private static final int SESSIONS = 4;
  private static final long PACE = 200;
  private static final long RETRY = 50;

  static void main(String[] arguments) {
    var pool = new HikariDataSource();
    pool.setJdbcUrl(arguments[2]);
    pool.setPassword(System.getenv("PGPASSWORD"));
    if (arguments.length > 3) {
      pool.setMaxLifetime(TimeUnit.SECONDS.toMillis(Long.parseLong(arguments[3])));
    }
    var application = new WithHikari(pool, arguments[0].equals("read"), arguments[1]);
    for (var number = 0; number < SESSIONS; number++) {
      var session = number;
      Thread.ofPlatform().start(() -> application.work(session));
    }
  }

  private void work(int session) {
    for (var number = 0; ; number++) {
      var began = System.currentTimeMillis();
      try {
        report("ok", session, number, began, execute(session, number));
        sleep(PACE - (System.currentTimeMillis() - session * PACE / SESSIONS) % PACE);
      } catch (SQLException e) {
        report("error", session, number, began, e.toString().replaceAll("\\s+", " "));
        sleep(RETRY);
      }
    }
  }

  private String execute(int session, int number) throws SQLException {
    var sql =
        reads
            ? "SELECT host(inet_server_addr()), ?::text, ? + 0, ? + 0"
            : "INSERT INTO " + (session % 2 == 0 ? "credits" : "debits") + " VALUES (?, ?, ?)";
    try (var connection = pool.getConnection();
        var statement = connection.prepareStatement(sql)) {
      statement.setString(1, name);
      statement.setInt(2, session);
      statement.setInt(3, number);
      return statement.execute() && statement.getResultSet().next()
          ? statement.getResultSet().getString(1)
          : "";
    }
  }

  private static void report(String result, int session, int number, long began, String text) {
    var now = System.currentTimeMillis();
    IO.println(result + " " + session + " " + number + " " + began + " " + now + " " + text);
  }

  private static void sleep(long milliseconds) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(milliseconds));
  }
}
