package dev.matriarch.actors.settings;

import dev.matriarch.postgres.CollationQuery;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.protocol.settings.Collations;
import dev.matriarch.replacement.ResponseJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this member's {@link Collations} current. They are stored, because the leader may be gone
 * when an upgraded host returns. It blocks, and an instance is for one thread at a time.
 */
public final class CollationComparison {
  private static final Logger LOG = LoggerFactory.getLogger(CollationComparison.class);

  private final PostgresHost host;
  private final CollationQuery query;
  private Optional<Collations> stored = Optional.empty();
  private Map<String, String> searchedFor = Map.of();
  private List<String> unrecordedNamed = List.of();
  private Duration searchAt = Duration.ZERO;

  public CollationComparison(PostgresHost host) {
    this.host = host;
    query = new CollationQuery(host);
  }

  /** When the agent starts. */
  public static void recall(PostgresHost host) {
    try {
      if (Files.exists(file(host))) {
        ResponseJson.read(ResponseJson.MAPPER.readTree(file(host).toFile()), Collations.class)
            .ifPresent(host.resources().collations()::set);
      }
    } catch (IOException e) {
      LOG.warn("could not read {}: {}", file(host), e.toString());
    }
  }

  /**
   * Before a standby that has started is reported, so that a changed host gets no reader and is not
   * promoted. If the query fails, the earlier result stands until the next comparison.
   */
  public static void started(PostgresHost host) {
    try {
      if (host.resources().currentCollations().leader().isPresent()) {
        var own = new CollationQuery(host).versions();
        host.resources().collations().updateAndGet(it -> it.withOwn(own));
      }
    } catch (SQLException e) {
      LOG.debug("could not read the collation versions: {}", e.getMessage());
    }
  }

  /** On the leader, whose versions count when it returns as a standby. */
  public void lead() throws IOException, SQLException {
    var own = query.versions();
    publish(Collations.UNKNOWN.withOwn(own).withLeader(own));
  }

  /**
   * On a standby.
   *
   * @param leader its software; empty: the last leader's counts
   */
  public void compare(Optional<Map<String, String>> leader, Duration now)
      throws IOException, SQLException {
    var read = host.resources().currentCollations().withOwn(query.versions());
    var found = leader.map(read::withLeader).orElse(read);
    var unrecorded = new HashSet<String>();
    if (!Collections.disjoint(found.differences().keySet(), Collations.PROVIDERS)) {
      if (!found.differences().equals(searchedFor) || now.compareTo(searchAt) >= 0) {
        var databases = query.unrecordedNamed();
        unrecordedNamed = databases.stream().flatMap(List::stream).distinct().toList();
        searchAt = now.plus(LeaderComparison.PAUSE_PER_DATABASE.multipliedBy(databases.size()));
      }
      unrecorded.addAll(unrecordedNamed);
      unrecorded.addAll(query.unrecordedDefaults());
    }
    searchedFor = found.differences();
    publish(found.withCatalog(unrecorded));
  }

  /** Ends the comparison with the last leader. */
  public void forget() throws IOException {
    publish(Collations.UNKNOWN);
  }

  private void publish(Collations found) throws IOException {
    host.resources().collations().set(found);
    if (!stored.equals(Optional.of(found))) {
      DurableFiles.replace(file(host), ResponseJson.write(found));
      stored = Optional.of(found);
    }
  }

  private static Path file(PostgresHost host) {
    return host.resources().mark().controlDir().resolve("collations");
  }
}
