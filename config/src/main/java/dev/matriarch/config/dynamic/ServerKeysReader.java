package dev.matriarch.config.dynamic;

import dev.matriarch.protocol.settings.ServerKeys;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reads the {@link ServerKeys} of a {@code postgresql} section, in a file or in the dynamic
 * configuration.
 *
 * @param has whether a key has a value
 */
public record ServerKeysReader(
    Predicate<String> has,
    Function<String, Map<String, String>> parameters,
    Function<String, List<String>> lines) {

  public ServerKeys read(Consumer<String> warnings) {
    var allParameters = new TreeMap<String, Map<String, String>>();
    for (var key : ServerKeys.byRole(ServerKeys.PARAMETERS)) {
      if (has.test(key)) {
        allParameters.put(key, kept("postgresql." + key, parameters.apply(key), warnings));
      }
    }
    var allLines = new TreeMap<String, List<String>>();
    for (var key : List.of(ServerKeys.IDENT, ServerKeys.HOSTS)) {
      var found = lines.apply(key);
      if (has.test(key)) {
        allLines.put(key, found);
      }
    }
    for (var key : ServerKeys.byRole(ServerKeys.HBA, ServerKeys.IDENT, ServerKeys.HOSTS)) {
      if (has.test(key)) {
        allLines.put(key, lines.apply(key));
      }
    }
    return new ServerKeys(allParameters, allLines);
  }

  /** Patroni does not take these from a role either. */
  private static Map<String, String> kept(
      String path, Map<String, String> written, Consumer<String> warnings) {
    var kept = ManagedParameters.kept(path, written, warnings);
    for (var name : List.copyOf(kept.keySet())) {
      if (EffectiveParameters.isShared(name) || ManagedParameters.isOfRecovery(name)) {
        kept.remove(name);
        warnings.accept(
            "%s.%s is ignored: it cannot depend on the role. Set it in postgresql.parameters."
                .formatted(path, name));
      }
    }
    return kept;
  }
}
