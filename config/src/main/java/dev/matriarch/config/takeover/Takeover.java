package dev.matriarch.config.takeover;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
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
 * Takes over the dynamic configuration of a cluster that Patroni has managed.
 *
 * <p>Patroni reads {@code bootstrap.dcs} only once. Later changes by {@code patronictl edit-config}
 * go to the DCS, and Patroni keeps a copy in each data directory. A cluster bootstrapped from such
 * a directory starts with that copy. The outdated {@code bootstrap.dcs} could, for example, turn
 * off archiving, or set limits too low to replay the WAL.
 */
public sealed interface Takeover {
  /** The copy in the data directory. */
  String FILE = "patroni.dynamic.json";

  /**
   * The settings to start with.
   *
   * @param settings with Patroni's copy in place of {@code bootstrap.dcs}, if there is one, or with
   *     the defaults of {@link BootstrapDefaults}
   * @param notes sentences for the operator: the source of the settings, their differences from
   *     {@code bootstrap.dcs} and from what PostgreSQL ran with, and any adjusted values
   */
  record Begin(AgentSettings settings, List<String> notes) implements Takeover {
    public Begin {
      notes = List.copyOf(notes);
    }
  }

  /** It could not be determined whether a copy exists; {@code reason} says why. */
  record Unreadable(String reason) implements Takeover {}

  /** The copy cannot be used, and nothing is guessed; {@code reason} says what to do. */
  record Unusable(String reason) implements Takeover {}

  /**
   * Looks for the copy in the data directory. Needed only until the member has joined a cluster.
   */
  static Takeover of(AgentSettings settings) {
    return settings
        .postgresql()
        .map(local -> with(read(local.dataDir().resolve(FILE), settings), local))
        .orElseGet(() -> new Begin(settings, List.of()));
  }

  /**
   * Adds a note for each PostgreSQL parameter that would change, because the copy may be outdated
   * or missing.
   */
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
      @Nullable Map<String, @Nullable Object> json =
          PlainJson.MAPPER
              .readerForMapOf(Object.class)
              .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
              .readValue(RootAccess.read(file));
      var day = Files.getLastModifiedTime(file).toString().substring(0, 10);
      return json == null ? damaged(file) : new PatroniCopy(file, day, json).over(settings);
    } catch (NoSuchFileException e) {
      return BootstrapDefaults.withDefaults(settings);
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
