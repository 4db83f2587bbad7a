package dev.matriarch.actors.restore;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.matriarch.actors.postgres.file.DurableFiles;
import dev.matriarch.protocol.restore.RestoreState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** Keeps the state of this member's restore over restarts of the agent. */
record RestoreFile(Path controlDir) {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .addModule(new Jdk8Module())
          .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();

  Optional<RestoreState> read() throws IOException {
    try {
      return Optional.of(JSON.readValue(Files.readString(file()), RestoreState.class));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (JsonProcessingException _) {
      throw new RestoreFailure(
          "%s is damaged. Remove it, and the directories that end in .restore.".formatted(file()));
    }
  }

  void write(RestoreState state) throws IOException {
    DurableFiles.replace(file(), JSON.writeValueAsString(state) + "\n");
  }

  void delete() throws IOException {
    DurableFiles.delete(file());
  }

  private Path file() {
    return controlDir.resolve("restore");
  }
}
