package dev.matriarch.backup.repository;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.backup.BackupFormat;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/** What a backup says about its server and its files, without restoring it. */
public final class BackupManifest {
  private static final Pattern SECTION = Pattern.compile("\\[[a-z:]+]");
  private static final Pattern SETTING =
      Pattern.compile(
          "(backup-lsn-start|backup-bundle|backup-bundle-raw|backup-block-incr|option-compress-type)=(.*)");
  private static final Pattern TABLESPACE = Pattern.compile("pg_tblspc/(\\d+)=(.*)");
  private static final Pattern FILE =
      Pattern.compile("(?:pg_data/)?((?:pg_tblspc/(\\d+)/)?.*)=(\\{.*)");

  private final RepositoryReader reader;
  private final String label;
  private final Map<String, String> settings = new HashMap<>();
  private final SortedMap<String, String> tablespaces = new TreeMap<>();
  private final Map<String, Long> tablespaceBytes = new HashMap<>();
  private final SortedSet<String> damagedFiles = new TreeSet<>();
  private final Map<String, JsonNode> topFiles = new HashMap<>();

  private boolean hasBundles;
  private boolean hasBlocks;

  private BackupManifest(RepositoryReader reader, String label) {
    this.reader = reader;
    this.label = label;
  }

  /** Blocks while it reads the repository. */
  public static BackupManifest read(PgBackRest pgBackRest, Stanza.Backup backup) {
    return read(pgBackRest, backup.database().repository(), backup.summary().label());
  }

  public static BackupManifest read(PgBackRest pgBackRest, int repository, String label) {
    var reader = new RepositoryReader(pgBackRest, repository);
    return reader.get(
        "backup/%s/%s/backup.manifest".formatted(pgBackRest.stanza(), label),
        new BackupManifest(reader, label)::parse);
  }

  /** The section matters: the keys of another one are the names of databases. */
  private BackupManifest parse(Path file) throws IOException {
    try (var lines =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      var section = "";
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        section = SECTION.matcher(line).matches() ? line : section;
        switch (section) {
          case "[backup]", "[backup:option]" -> addSetting(SETTING.matcher(line));
          case "[backup:target]" -> addTablespace(TABLESPACE.matcher(line));
          case "[target:file]" -> addFile(FILE.matcher(line));
          default -> {}
        }
      }
    }
    return this;
  }

  private void addSetting(Matcher line) throws IOException {
    if (line.matches()) {
      settings.put(line.group(1), PlainJson.MAPPER.readTree(line.group(2)).asText());
    }
  }

  private void addTablespace(Matcher line) throws IOException {
    if (line.matches()) {
      tablespaces.put(
          line.group(1), PlainJson.MAPPER.readTree(line.group(2)).path("path").asText());
    }
  }

  private void addFile(Matcher line) throws IOException {
    if (!line.matches()) {
      return;
    }
    var name = line.group(1);
    var entry = PlainJson.MAPPER.readTree(line.group(3));
    hasBundles |= entry.has("bni");
    hasBlocks |= entry.has("bim");
    if (!entry.path("checksum-page").asBoolean(true)) {
      damagedFiles.add(name);
    }
    if (line.group(2) != null) {
      tablespaceBytes.merge(line.group(2), entry.path("size").asLong(), Long::sum);
    } else if (!name.contains("/")) {
      topFiles.put(name, entry);
    }
  }

  /** The directories that the tablespaces had, by OID. */
  public SortedMap<String, String> tablespaces() {
    return Collections.unmodifiableSortedMap(tablespaces);
  }

  public long tablespaceBytes(String oid) {
    return tablespaceBytes.getOrDefault(oid, 0L);
  }

  /** The files that have invalid page checksums, relative to the data directory. */
  public SortedSet<String> damagedFiles() {
    return Collections.unmodifiableSortedSet(damagedFiles);
  }

  /** Present if pages have invalid checksums. */
  public Optional<BackupReport.Damage> damage() {
    return damagedFiles.isEmpty()
        ? Optional.empty()
        : Optional.of(BackupReport.Damage.of(label, damagedFiles));
  }

  /** The text of a refusal, with the files of the damaged backup that it names. Blocks. */
  public static String explain(
      PgBackRest pgBackRest, RecoveryRules.Refused refusal, String remedy) {
    return refusal.text(remedy)
        + refusal
            .damaged()
            .flatMap(it -> read(pgBackRest, it).damage())
            .map(it -> " The damage is in %s.".formatted(it.files()))
            .orElse("");
  }

  /** Includes the format of the files that it takes from earlier backups. */
  BackupFormat format() {
    if (hasBlocks || isOn("backup-block-incr") || isOn("backup-bundle-raw")) {
      return BackupFormat.BLOCKS;
    }
    return hasBundles || isOn("backup-bundle") ? BackupFormat.BUNDLED : BackupFormat.PLAIN;
  }

  private boolean isOn(String setting) {
    return Boolean.parseBoolean(settings.get(setting));
  }

  /** Follows from the name of the segment that has the backup's start, unless that ends in 0. */
  public Optional<Long> segmentBytes(String firstSegment) {
    var number = Long.parseLong(firstSegment, 16, 24, 16);
    var start = settings.get("backup-lsn-start");
    return start == null || number == 0
        ? Optional.empty()
        : Optional.of(Long.highestOneBit((Lsn.parse(start).bytes() & 0xFFFFFFFFL) / number));
  }

  /**
   * A text file of the data directory. Empty if it is missing, or stored otherwise than with
   * pgBackRest's defaults: in a bundle, or with another compression than gzip.
   */
  public Optional<String> file(String name) {
    var entry = topFiles.get(name);
    var compression = settings.getOrDefault("option-compress-type", "");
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
                reader.pgBackRest().stanza(),
                entry.path("reference").asText(label),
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
