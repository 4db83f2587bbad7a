package dev.matriarch.postgres.file;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Stores a scheduled restart of PostgreSQL, so that it survives a restart of the agent.
 *
 * @param controlDir the agent's own directory, outside the data directory
 */
public record ScheduledRestartFile(Path controlDir) {
  private static final String NAME = "scheduled-restart";

  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .addModule(new Jdk8Module())
          .addModule(new JavaTimeModule())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();

  /**
   * The scheduled restart, if any.
   *
   * @throws IOException if the file is unreadable or damaged
   */
  public Optional<ScheduledRestart> read() throws IOException {
    try {
      var text = Files.readString(file(), StandardCharsets.UTF_8);
      return Optional.of(MAPPER.readValue(text, ScheduledRestart.class));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (JsonProcessingException e) {
      throw new IOException(file() + " is damaged", e);
    }
  }

  /** Durable when the call returns. */
  public void write(Optional<ScheduledRestart> planned) throws IOException {
    if (planned.isEmpty()) {
      DurableFiles.delete(file());
    } else {
      DurableFiles.replace(file(), MAPPER.writeValueAsString(planned.get()) + "\n");
    }
  }

  private Path file() {
    return controlDir.resolve(NAME);
  }
}
