package dev.matriarch.actors;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.settings.CollationComparison;
import dev.matriarch.postgres.ProfileQuery;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.settings.Collations;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** There is one installation, so the other versions of the leader and the catalog are made up. */
@Tag("postgres")
class CollationComparisonTest {
  private TestHost host;
  private CollationComparison comparison;
  private Duration now = Duration.ZERO;

  @BeforeEach
  void start() throws Exception {
    host = new TestHost("a");
    assertDone(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    comparison = new CollationComparison(host.postgres);
  }

  @AfterEach
  void stop() throws Exception {
    host.close();
  }

  @Test
  void aVersionIsAFaultOnlyIfItIsNeitherTheLeadersNorTheCatalogs() throws Exception {
    var older = new HashMap<>(software());
    older.put(Collations.ICU, "1.1");
    assertThat(faultBeside(older)).as("no database uses ICU").isEmpty();

    host.execute("CREATE DATABASE shop TEMPLATE template0 ENCODING UTF8 LOCALE 'C'");
    inShop(
        """
        CREATE COLLATION public.german (provider = icu, locale = 'de');
        CREATE TABLE public.t (name text COLLATE public.german PRIMARY KEY)
        """);
    assertThat(faultBeside(older)).as("the leader has changed").isEmpty();

    inShop("UPDATE pg_collation SET collversion = '1.1' WHERE collname = 'german'");
    assertThat(faultBeside(older)).get().asString().contains("ICU", "(last leader: 1.1)");
    restart();
    assertThat(fault()).as("after a restart").isPresent();
    comparison.compare(Optional.empty(), now);
    assertThat(fault()).as("without a leader").isPresent();
    restart();
    comparison.forget();
    restart();
    assertThat(fault()).as("under a leader that cannot be asked").isEmpty();
    assertThat(faultBeside(software())).as("all have changed alike").isEmpty();

    inShop("ALTER COLLATION public.german REFRESH VERSION");
    assertThat(faultBeside(older)).isEmpty();
    restart();
    assertThat(fault()).as("a harmless difference is remembered too").isEmpty();

    if (PgVersion.majorOf(host.dataDir()).orElseThrow() >= 15) {
      host.execute(
          "CREATE DATABASE icu TEMPLATE template0 ENCODING UTF8 LOCALE_PROVIDER icu ICU_LOCALE"
              + " 'en'");
      assertThat(faultBeside(older)).isEmpty();
      host.execute("UPDATE pg_database SET datcollversion = '1.1' WHERE datname = 'icu'");
      assertThat(faultBeside(older)).as("a default collation").isPresent();
    }
  }

  @Test
  void aMissingLocaleIsAFaultFromTheStartUnlessTheLeaderLacksItToo() throws Exception {
    host.execute("CREATE DATABASE abroad TEMPLATE template0");
    comparison.lead();
    host.execute("UPDATE pg_database SET datcollate = 'xx_XX.UTF-8' WHERE datname = 'abroad'");

    restart();

    assertThat(fault()).get().asString().startsWith("the locale xx_XX.UTF-8 is missing");
    var alike = new HashMap<>(software());
    alike.put(Collations.ICU, "1.1"); // makes it search the databases, one of which is closed
    assertThat(faultBeside(alike)).isEmpty();
  }

  private void restart() {
    host.postgres.resources().collations().set(Collations.UNKNOWN);
    comparison = new CollationComparison(host.postgres);
    CollationComparison.recall(host.postgres);
    CollationComparison.started(host.postgres);
  }

  private Optional<String> faultBeside(Map<String, String> leader) throws Exception {
    now = now.plusHours(1);
    comparison.compare(Optional.of(leader), now);
    return fault();
  }

  private Optional<String> fault() {
    return host.postgres.resources().currentCollations().fault();
  }

  private Map<String, String> software() throws SQLException {
    return new ProfileQuery(host.postgres).read(host.dynamic()).software();
  }

  private void inShop(String sql) throws SQLException {
    try (var shop = host.postgres.local().in("shop").open("test", TestHost.PATIENCE)) {
      Sql.execute(shop, sql);
    }
  }
}
