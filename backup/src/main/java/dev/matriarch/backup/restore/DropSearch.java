package dev.matriarch.backup.restore;

import dev.matriarch.backup.drop.Drop;
import dev.matriarch.backup.drop.DropScan;
import dev.matriarch.backup.repository.ArchivedRecords;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.DropSearchRequest;
import dev.matriarch.protocol.response.DropList;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches the WAL archive for dropped and truncated tables. Each call reads one part, so that the
 * command shows the newest drops first, and the agent keeps no state.
 */
public final class DropSearch {
  private static final Logger LOG = LoggerFactory.getLogger(DropSearch.class);
  private static final int PART_SEGMENTS = 16;

  /** How many earlier segments are read for names, which the WAL has once for each checkpoint. */
  private static final List<Integer> LEAD_INS = List.of(0, 8, 64);

  private final PostgresHost host;
  private final ClusterArchive archive;
  private final Map<Optional<String>, Map<Integer, String>> names = new HashMap<>();

  public DropSearch(PostgresHost host, NodeView view) {
    this.host = host;
    archive = ClusterArchive.read(host, view);
  }

  /** Blocks while it reads the repository. */
  public DropList part(DropSearchRequest request) throws IOException {
    var control =
        ControlFile.read(host.dataDir())
            .orElseThrow(
                () -> new StepFailure("this member has no data. Choose another with --on."));
    var newer = new ArrayDeque<String>();
    var segments = new ArrayList<String>();
    for (var all = archive.segments().iterator();
        all.hasNext() && segments.size() < PART_SEGMENTS + LEAD_INS.getLast(); ) {
      var segment = all.next();
      if (request.from().isPresent() && segment.compareTo(request.from().get()) > 0) {
        newer.clear();
        newer.add(segment);
      } else {
        segments.add(segment);
      }
    }
    if (segments.isEmpty()) {
      return new DropList(List.of(), List.of(), Optional.empty(), Optional.empty());
    }
    var own = Math.min(PART_SEGMENTS, segments.size());
    long bytes = control.walSegmentBytes();
    var start = WalName.start(segments.get(own - 1), bytes);
    var end = WalName.start(segments.getFirst(), bytes) + bytes;
    var since = Optional.<Instant>empty();
    var drops = List.<Drop>of();
    for (var leadIn : LEAD_INS) {
      // The newer segment can have the end of a record, and the commit that dates a drop.
      var read =
          new ArrayList<>(segments.subList(0, Math.min(own + leadIn, segments.size())).reversed());
      read.addAll(newer);
      var scan = new DropScan(Integer.parseInt(archive.own().getFirst().major()));
      new ArchivedRecords(archive.pgBackRest(), host.dataDir()).read(read, scan::read);
      since = leadIn == 0 ? scan.firstCommit() : since;
      drops =
          scan.drops().reversed().stream()
              .filter(it -> start <= it.before().bytes() && it.before().bytes() < end)
              .toList();
      if (own + leadIn >= segments.size() || drops.stream().noneMatch(scan::lacksEarlierWal)) {
        break;
      }
    }
    return new DropList(
        drops.stream().map(this::described).toList(),
        holes(segments.subList(0, Math.min(own + 1, segments.size())), bytes),
        since.map(Instant::toString),
        segments.stream().skip(own).findFirst());
  }

  private static List<String> holes(List<String> newestFirst, long bytes) {
    var holes = new ArrayList<String>();
    for (var i = 1; i < newestFirst.size(); i++) {
      var older = newestFirst.get(i);
      var following = WalName.start(older, bytes) + bytes;
      if (following < WalName.start(newestFirst.get(i - 1), bytes)) {
        holes.add(WalName.segment(WalName.timeline(older), following, bytes));
      }
    }
    return holes;
  }

  private DropList.Drop described(Drop drop) {
    var at = drop.at().toString();
    var to = drop.before().format();
    return switch (drop) {
      case Drop.Database it ->
          new DropList.Drop(at, to, it.name(), true, List.of(), List.of(), false);
      case Drop.Tables it -> {
        var database = Optional.ofNullable(names(Optional.empty()).get(it.database()));
        var schemas = database.isPresent() ? names(database) : Map.<Integer, String>of();
        yield new DropList.Drop(
            at,
            to,
            database,
            false,
            qualified(it.dropped(), schemas),
            qualified(it.truncated(), schemas),
            it.hasUnnamed());
      }
    };
  }

  /** A table whose schema is gone has only its own name. */
  private static List<String> qualified(List<Drop.Table> tables, Map<Integer, String> schemas) {
    return tables.stream()
        .map(it ->
            Stream.concat(Stream.ofNullable(schemas.get(it.schema())), Stream.of(it.name()))
                .map(DropSearch::identifier)
                .collect(Collectors.joining(".")))
        .sorted()
        .toList();
  }

  private static String identifier(String name) {
    return name.matches("[a-z_][a-z0-9_]*") ? name : '"' + name.replace("\"", "\"\"") + '"';
  }

  /** The names of the schemas in a database, or else of the databases, by OID. */
  private Map<Integer, String> names(Optional<String> database) {
    return names.computeIfAbsent(database, this::queryNames);
  }

  private Map<Integer, String> queryNames(Optional<String> database) {
    var query =
        database.isPresent()
            ? "SELECT oid, nspname FROM pg_catalog.pg_namespace"
            : "SELECT oid, datname FROM pg_catalog.pg_database";
    var server = database.map(host.local()::in).orElse(host.local());
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Sql.rows(connection, query, row -> Map.entry((int) row.getLong(1), row.getString(2)))
          .stream()
          .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    } catch (SQLException e) {
      LOG.debug("could not read the names of databases or schemas: {}", e.getMessage());
      return Map.of();
    }
  }
}
