package dev.matriarch.app.generate;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.postgres.connection.Sql;
import java.io.IOException;
import java.util.List;

/** Reads from a running server as a superuser. Failures are {@link CliFailure}s. */
public interface ServerQueries {
  /** The one value of a query; empty for NULL. */
  String value(String query);

  default List<List<String>> rows(String query) {
    var json = value("SELECT coalesce(json_agg(t), '[]') FROM (%s) t".formatted(query));
    try {
      return PlainJson.MAPPER
          .readTree(json)
          .valueStream()
          .map(row -> row.valueStream().map(it -> it.asText("")).toList())
          .toList();
    } catch (IOException _) {
      throw new CliFailure("could not parse PostgreSQL's answer to: " + query);
    }
  }

  default List<String> column(String query) {
    return rows(query).stream().map(List::getFirst).toList();
  }

  default String setting(String name) {
    return value("SELECT current_setting(%s)".formatted(Sql.literal(name)));
  }

  default int major() {
    return Integer.parseInt(setting("server_version_num")) / 10_000;
  }
}
