package dev.matriarch.app.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.file.Disk;
import dev.matriarch.config.file.FileAccess;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.persistence.file.Stored;
import dev.matriarch.persistence.file.UnusableFileException;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A voter file is refused as unusable and left alone, or gives a state that is the same after it
 * has been saved. JSON gets a correct checksum first, or hardly any input would get past that.
 */
final class VoterTarget implements Target {
  private static final Path SAMPLE = Path.of("../persistence/src/test/resources/voter-state.json");
  private static final Path FILE = Path.of("/voter.json");
  private static final JsonMapper CANONICAL =
      JsonMapper.builder().enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED).build();

  @Override
  public List<String> samples() throws IOException {
    return List.of(Files.readString(SAMPLE));
  }

  @Override
  public void check(String input) throws IOException {
    var bytes = sealed(input);
    var disk = new MemoryDisk(new HashMap<>(Map.of(FILE, bytes)));
    Stored stored;
    try (var file = open(disk)) {
      stored = file.stored();
      if (!couldHaveBeenWritten(stored)) {
        return;
      }
      file.save(stored.revision() + 1, stored.state());
    } catch (UnusableFileException refused) {
      assertThat(disk.files().get(FILE)).isSameAs(bytes);
      return;
    }
    try (var again = open(disk)) {
      assertThat(again.stored().state()).isEqualTo(stored.state());
    }
  }

  /** An agent never writes an infinite number, hundreds of levels, or the last revision. */
  private static boolean couldHaveBeenWritten(Stored stored) {
    var config = stored.state().record().map(ClusterRecord::config).orElse(Map.of());
    List<?> level = List.of(config);
    for (var depth = 0; depth < 100 && level.stream().noneMatch(VoterTarget::isInfinite); depth++) {
      level = level.stream().flatMap(VoterTarget::children).toList();
    }
    return level.isEmpty() && stored.revision() < Long.MAX_VALUE;
  }

  private static boolean isInfinite(Object json) {
    return json instanceof Double number && number.isInfinite();
  }

  private static Stream<?> children(Object json) {
    var all =
        json instanceof Map<?, ?> map
            ? map.values()
            : json instanceof List<?> list ? list : List.of();
    return all.stream().filter(Objects::nonNull);
  }

  private static StateFile open(Disk disk) throws IOException {
    return StateFile.open(disk, FILE, "demo", new NodeId("alpha"));
  }

  private static byte[] sealed(String input) {
    var bytes = input.getBytes(UTF_8);
    try {
      if (!(CANONICAL.readTree(bytes) instanceof ObjectNode document)) {
        return bytes;
      }
      document.remove("checksum");
      var crc = new CRC32C();
      crc.update(CANONICAL.writeValueAsBytes(document));
      var checksum = "{\"checksum\": \"crc32c:%08x\",".formatted(crc.getValue());
      return input
          .replaceFirst("\"checksum\" *: *\"[^\"]*\",", "")
          .replaceFirst("\\{", checksum)
          .getBytes(UTF_8);
    } catch (IOException notJson) {
      return bytes;
    }
  }

  @Override
  public String sized(int entries) throws IOException {
    var more = Target.repeated("\"key%d\": 1", entries);
    return Files.readString(SAMPLE).replace("\"huge\"", more + ", \"huge\"");
  }

  /** Without fsync, which would leave a fuzzer a few hundred inputs a second. */
  private record MemoryDisk(Map<Path, byte[]> files) implements Disk {
    @Override
    public void createDirectories(Path directory) {}

    @Override
    public Closeable lock(Path file) {
      return () -> {};
    }

    @Override
    public Optional<byte[]> read(Path file) {
      return Optional.ofNullable(files.get(file));
    }

    @Override
    public Output create(Path file) {
      return new Output() {
        @Override
        public void write(byte[] content) {
          files.put(file, content);
        }

        @Override
        public void fsync() {}

        @Override
        public void close() {}
      };
    }

    @Override
    public void setAccess(Path file, FileAccess access) {}

    @Override
    public void rename(Path from, Path to) {
      files.put(to, Objects.requireNonNull(files.remove(from)));
    }

    @Override
    public void deleteIfExists(Path file) {
      files.remove(file);
    }

    @Override
    public void fsyncDirectory(Path directory) {}
  }
}
