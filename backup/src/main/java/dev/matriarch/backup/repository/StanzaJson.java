package dev.matriarch.backup.repository;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the output of {@code pgbackrest info --output=json} for one stanza. */
final class StanzaJson {
  private static final Logger LOG = LoggerFactory.getLogger(StanzaJson.class);
  private static final Pattern ERROR_TYPE = Pattern.compile("\\[(\\w+Error)]");
  private static final Pattern SEGMENT = Pattern.compile("[0-7][0-9A-F]{23}");

  /** The status of a repository that could not be read; the exit status is 0 all the same. */
  private static final int UNREADABLE = 99;

  /** A backup, and the entry of {@code db} that it belongs to. */
  private record Entry(
      int repository, int database, Function<Stanza.Database, Stanza.Backup> backup) {}

  private StanzaJson() {}

  static Stanza readWithFormerData(String name, Path output, Predicate<Stanza.Backup> isDamaged)
      throws IOException {
    return read(name, output, true, isDamaged);
  }

  /**
   * @param isDamaged is asked about backups whose version did not record that
   */
  static Stanza read(String name, Path output, Predicate<Stanza.Backup> isDamaged)
      throws IOException {
    return read(name, output, false, isDamaged);
  }

  /** Takes the backups one by one: each lists all that it refers to, which adds up to megabytes. */
  private static Stanza read(
      String name, Path output, boolean withFormer, Predicate<Stanza.Backup> isDamaged)
      throws IOException {
    var stanza = PlainJson.MAPPER.createObjectNode();
    var entries = new ArrayList<Entry>();
    var labels = new ArrayList<String>();
    try (var parser = PlainJson.MAPPER.createParser(output.toFile())) {
      var found =
          parser.nextToken() == JsonToken.START_ARRAY
              && parser.nextToken() == JsonToken.START_OBJECT;
      while (found && parser.nextToken() == JsonToken.FIELD_NAME) {
        var field = parser.currentName();
        if (parser.nextToken() == JsonToken.START_ARRAY && field.equals("backup")) {
          while (parser.nextToken() == JsonToken.START_OBJECT) {
            JsonNode backup = PlainJson.MAPPER.readTree(parser);
            labels.add(backup.path("label").asText());
            entry(backup, isDamaged).ifPresent(entries::add);
          }
        } else {
          stanza.set(field, PlainJson.MAPPER.readTree(parser));
        }
      }
    } catch (JsonProcessingException e) {
      throw new PgBackRest.Failure("the output of pgbackrest info is not valid JSON");
    }
    return stanza(name, stanza, entries, labels, withFormer);
  }

  private static Stanza stanza(
      String name, JsonNode stanza, List<Entry> entries, List<String> labels, boolean withFormer) {
    if (!stanza.path("repo").isArray()) {
      throw new PgBackRest.Failure(
          "pgbackrest info lists no repository. Version 2.33 or later is required");
    }
    var databases = new ArrayList<Stanza.Database>();
    var backups = new ArrayList<Stanza.Backup>();
    var errors = new ArrayList<String>();
    for (var repository : stanza.path("repo")) {
      var key = repository.path("key").asInt();
      if (repository.at("/status/code").asInt() == UNREADABLE) {
        var message = repository.at("/status/message").asText();
        LOG.warn("pgbackrest could not read repo{}: {}", key, message);
        // These errors are public, and the message can quote a file or a request.
        var type = ERROR_TYPE.matcher(message);
        errors.add(
            "repo%d: %s%s. See the agent's log"
                .formatted(
                    key,
                    type.lookingAt() ? type.group(1) : "unreadable",
                    PublicReason.of(message).map(" (%s)"::formatted).orElse("")));
      }
      stanza
          .path("db")
          .valueStream()
          .filter(it -> it.path("repo-key").asInt() == key)
          .sorted(Comparator.comparingInt(it -> -it.path("id").asInt()))
          .limit(withFormer ? Long.MAX_VALUE : 1)
          .toList()
          .reversed()
          .forEach(current -> {
            var database = database(stanza, current);
            databases.add(database);
            entries.stream()
                .filter(it -> it.repository() == key && it.database() == current.path("id").asInt())
                .forEach(it -> backups.add(it.backup().apply(database)));
          });
    }
    return new Stanza(name, databases, backups, errors, labels);
  }

  private static Stanza.Database database(JsonNode stanza, JsonNode current) {
    var major = current.path("version").asText();
    return new Stanza.Database(
        current.path("repo-key").asInt(),
        stanza
            .path("archive")
            .valueStream()
            .filter(it -> it.at("/database/id").equals(current.path("id")))
            .filter(it -> it.at("/database/repo-key").equals(current.path("repo-key")))
            .map(it -> it.path("id").asText())
            .findFirst()
            .orElse(major + "-" + current.path("id").asInt()),
        current.path("system-id").asText(),
        major);
  }

  /** Empty for a backup of a stopped server: it names no WAL, so its timeline is unknown. */
  private static Optional<Entry> entry(JsonNode backup, Predicate<Stanza.Backup> isDamaged) {
    var first = backup.at("/archive/start").asText();
    var last = backup.at("/archive/stop").asText();
    if (!SEGMENT.matcher(first).matches() || !SEGMENT.matcher(last).matches()) {
      return Optional.empty();
    }
    var summary =
        new BackupReport.Backup(
            backup.path("label").asText(),
            backup.path("type").asText(),
            backup.at("/timestamp/start").asLong(),
            backup.at("/timestamp/stop").asLong());
    var bytes = backup.at("/info/size").asLong();
    var error = backup.path("error");
    return Optional.of(
        new Entry(
            backup.at("/database/repo-key").asInt(),
            backup.at("/database/id").asInt(),
            it -> {
              var hasErrors =
                  error.isBoolean()
                      ? error.asBoolean()
                      : isDamaged.test(new Stanza.Backup(summary, it, first, last, false, bytes));
              return new Stanza.Backup(summary, it, first, last, hasErrors, bytes);
            }));
  }
}
