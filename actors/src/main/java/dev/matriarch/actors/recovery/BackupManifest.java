package dev.matriarch.actors.recovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.model.Lsn;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/** What a backup says about its server, without restoring it. */
public final class BackupManifest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern WANTED =
      Pattern.compile(
          "(backup-lsn-start|option-compress-type|pg_tblspc/\\d+|pg_data/[\\w.]+)=(.*)");

  private final RepositoryReader reader;
  private final Stanza.Backup backup;
  private final Map<String, JsonNode> entries;

  BackupManifest(RepositoryReader reader, Stanza.Backup backup) {
    this.reader = reader;
    this.backup = backup;
    entries =
        reader.get(
            "backup/%s/%s/backup.manifest".formatted(reader.stanza(), backup.summary().label()),
            BackupManifest::parse);
  }

  private static Map<String, JsonNode> parse(Path file) throws IOException {
    var entries = new TreeMap<String, JsonNode>();
    try (var lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
      for (var line : lines.map(WANTED::matcher).filter(Matcher::matches).toList()) {
        entries.putIfAbsent(line.group(1), JSON.readTree(line.group(2)));
      }
    }
    return entries;
  }

  /** The directories that the tablespaces had. */
  public List<String> tablespaces() {
    return entries.values().stream()
        .filter(it -> it.has("tablespace-id"))
        .map(it -> it.path("path").asText())
        .toList();
  }

  /** Follows from the name of the segment that has the backup's start, unless that ends in 0. */
  Optional<Long> segmentBytes() {
    var number = Long.parseLong(backup.firstSegment(), 16, 24, 16);
    return Optional.ofNullable(entries.get("backup-lsn-start"))
        .filter(_ -> number > 0)
        .map(it -> Long.highestOneBit((Lsn.parse(it.asText()).bytes() & 0xFFFFFFFFL) / number));
  }

  /**
   * A text file of the data directory. Empty if it is missing, or stored otherwise than with
   * pgBackRest's defaults: in a bundle, or with another compression than gzip.
   */
  public Optional<String> file(String name) {
    var entry = entries.get("pg_data/" + name);
    var compression = entries.getOrDefault("option-compress-type", JSON.missingNode()).asText();
    if (entry == null
        || !entry.has("checksum")
        || entry.has("bni")
        || !compression.matches("gz|none")) {
      return Optional.empty();
    }

    var isCompressed = compression.equals("gz");
    var path =
        "backup/%s/%s/pg_data/%s%s"
            .formatted(
                reader.stanza(),
                entry.path("reference").asText(backup.summary().label()),
                name,
                isCompressed ? ".gz" : "");
    return Optional.of(
        reader.get(
            path,
            it -> {
              try (var stored = Files.newInputStream(it);
                  var in = isCompressed ? new GZIPInputStream(stored) : stored) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8);
              }
            }));
  }
}
