package dev.matriarch.multijvm.drivers;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A process with four sessions, which together run 20 statements a second.
 *
 * @param name marks its rows, so it is used only once in a cluster
 * @param dsn as {@code dsn --for} prints it for the driver, with a user and the database postgres
 * @param limitsAge whether it replaces its connections after {@link #CONNECTION_AGE}
 * @param followsHints whether it adds the settings that {@code dsn} names for the virtual IP
 */
@RecordBuilder
public record Application(
    String name, Driver driver, String dsn, boolean reads, boolean limitsAge, boolean followsHints)
    implements ApplicationBuilder.With {
  /** The shortest that HikariCP accepts. */
  public static final Duration CONNECTION_AGE = Duration.ofSeconds(30);

  public static Application writing(String name, Driver driver, String dsn) {
    return new Application(name, driver, dsn, false, false, false);
  }

  public static Application reading(String name, Driver driver, String dsn) {
    return new Application(name, driver, dsn, true, false, false);
  }

  public Application withConnectionAge() {
    return withLimitsAge(true);
  }

  public Application withHintedSettings() {
    return withFollowsHints(true);
  }

  List<String> command() {
    var words =
        new ArrayList<>(List.of(driver.program().toString(), reads ? "read" : "write", name, dsn));
    if (limitsAge) {
      words.add(Long.toString(CONNECTION_AGE.toSeconds()));
    }
    if (followsHints) {
      words.addAll(0, List.of("env", "AS_HINTED=1"));
    }
    return words;
  }

  @Override
  public String toString() {
    return name;
  }
}
