package dev.matriarch.config.takeover;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What becomes of the settings of a cluster that Patroni has run.
 *
 * <p>Patroni reads {@code bootstrap.dcs} once. What holds is what {@code patronictl edit-config}
 * wrote since, and Patroni keeps a copy of that in each data directory. A cluster that is founded
 * with such data begins with the copy: with {@code bootstrap.dcs} it would lose its archive, say,
 * or start with less than its WAL needs.
 */
public sealed interface Takeover {
  /** The copy in the data directory. */
  String FILE = "patroni.dynamic.json";

  /**
   * What a node begins with.
   *
   * @param settings with the copy in place of {@code bootstrap.dcs}, if there is one
   * @param notes sentences for the operator: where the settings are from, what differs from {@code
   *     bootstrap.dcs} and from what PostgreSQL ran with, and what is not used as written
   */
  record Begin(AgentSettings settings, List<String> notes) implements Takeover {
    public Begin {
      notes = List.copyOf(notes);
    }
  }

  /** Nobody knows whether there is one; {@code reason} says why. */
  record Unreadable(String reason) implements Takeover {}

  /** The copy cannot be used, and nothing is guessed; {@code reason} says what to do. */
  record Unusable(String reason) implements Takeover {}

  /** Looks into the data directory. Only a node that knows of no cluster yet has to. */
  static Takeover of(AgentSettings settings) {
    return settings
        .postgresql()
        .map(local -> with(read(local.dataDir().resolve(FILE), settings), local))
        .orElseGet(() -> new Begin(settings, List.of()));
  }

  /** The copy may be old, or gone: what PostgreSQL ran with must not be lost without a word. */
  private static Takeover with(Takeover found, PostgresSettings local) {
    if (!(found instanceof Begin(var settings, var notes))) {
      return found;
    }
    var dynamic = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();
    var next = EffectiveParameters.of(dynamic, local, settings.scope());
    var all = new ArrayList<>(notes);
    all.addAll(GeneratedConf.in(local.dataDir()).changes(next));
    return new Begin(settings, all);
  }

  private static Takeover read(Path file, AgentSettings settings) {
    try {
      var json =
          JsonMapper.builder()
              .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
              .build()
              .readValue(
                  Files.readAllBytes(file),
                  new TypeReference<@Nullable Map<String, @Nullable Object>>() {});
      var day = Files.getLastModifiedTime(file).toString().substring(0, 10);
      return json == null ? damaged(file) : new PatroniCopy(file, day, json).over(settings);
    } catch (NoSuchFileException e) {
      return new Begin(settings, List.of());
    } catch (JsonProcessingException e) {
      return damaged(file);
    } catch (IOException e) {
      return new Unreadable(
          "could not read %s, which may contain Patroni's current dynamic configuration: %s"
              .formatted(file, e));
    }
  }

  private static Takeover damaged(Path file) {
    return new Unusable(
        ("%s is corrupt: it should contain Patroni's dynamic configuration as JSON. Copy it from"
             + " another member, or put the output of 'patronictl show-config' into bootstrap.dcs"
             + " and move the file away.")
            .formatted(file));
  }
}
