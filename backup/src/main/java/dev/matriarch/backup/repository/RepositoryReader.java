package dev.matriarch.backup.repository;

import dev.matriarch.config.json.PlainJson;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads the files of a repository. All calls block, and throw {@link PgBackRest.Failure}.
 *
 * @param repository its number; empty for the first one
 */
public record RepositoryReader(PgBackRest pgBackRest, Optional<Integer> repository) {
  private static final Map<String, String> DECOMPRESSORS =
      Map.of("gz", "gzip", "bz2", "bzip2", "lz4", "lz4", "zst", "zstd");

  public RepositoryReader(PgBackRest pgBackRest) {
    this(pgBackRest, Optional.empty());
  }

  public RepositoryReader(PgBackRest pgBackRest, int repository) {
    this(pgBackRest, Optional.of(repository));
  }

  /** The entries of a directory, with the time of each file. This needs no backup key. */
  public NavigableMap<String, Instant> list(String directory) {
    var entries = new TreeMap<String, Instant>();
    run("", it -> PlainJson.MAPPER.readTree(it.toFile()), "repo-ls", "--output=json", directory)
        .properties()
        .forEach(it ->
            entries.put(it.getKey(), Instant.ofEpochSecond(it.getValue().path("time").asLong())));
    entries.remove(".");
    return entries;
  }

  /** The file is decrypted, but not decompressed. */
  public <T> T get(String file, PgBackRest.Parser<T> parser) {
    return run("", parser, "repo-get", file);
  }

  /** As {@link #get}, without decrypting the file. */
  public <T> T getRaw(String file, PgBackRest.Parser<T> parser) {
    return run("", parser, "repo-get", "--raw", file);
  }

  /** As {@link #get}, and decompresses the file with the program that its name calls for. */
  <T> T getDecompressed(String file, PgBackRest.Parser<T> parser) {
    var program = DECOMPRESSORS.get(file.substring(file.lastIndexOf('.') + 1));
    if (program == null) {
      return get(file, parser);
    }
    try {
      return run(" | %s -dc".formatted(program), parser, "repo-get", file);
    } catch (PgBackRest.Failure e) {
      throw new PgBackRest.Failure(
          "could not read and decompress %s. Check that %s is installed.".formatted(file, program),
          e.detail());
    }
  }

  private <T> T run(String pipe, PgBackRest.Parser<T> parser, String command, String... options) {
    var all = Stream.concat(repository.map(it -> "--repo=" + it).stream(), Stream.of(options));
    return pgBackRest.parse(pipe, parser, command, all.toList());
  }
}
