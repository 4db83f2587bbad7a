package dev.matriarch.replacement;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** Keeps the state of long work over restarts of the agent, as JSON. */
public record StepFile<T>(Path path, Class<T> type) {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .addModule(new Jdk8Module())
          .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();

  public static <T> StepFile<T> of(PostgresHost host, String name, Class<T> type) {
    return new StepFile<>(host.resources().guardian().controlDir().resolve(name), type);
  }

  public Optional<T> read() throws IOException {
    try {
      return Optional.of(JSON.readValue(Files.readString(path), type));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (JsonProcessingException _) {
      throw new StepFailure(
          "%s is damaged. Remove it; `matriarch doctor` lists the directories that are left."
              .formatted(path));
    }
  }

  public void write(T state) throws IOException {
    DurableFiles.replace(path, JSON.writeValueAsString(state) + "\n");
  }

  public void delete() throws IOException {
    DurableFiles.delete(path);
  }
}
