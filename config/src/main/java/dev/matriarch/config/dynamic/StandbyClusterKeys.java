package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.model.Tags;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads the {@code standby_cluster} section of the dynamic configuration. */
final class StandbyClusterKeys {
  private static final int PORT = 5432;
  private static final List<String> PARAMETERS =
      List.of("restore_command", "archive_cleanup_command", Tags.DELAY);
  private static final Pattern HOST = Pattern.compile("[\\w.:%-]+");
  private static final Pattern SLOT = Pattern.compile("[a-z0-9_]{1,63}");

  /** PostgreSQL changes any other, so that it would not match on the source. */
  private static final Pattern NAME = Pattern.compile("[ -~]{0,63}");

  private StandbyClusterKeys() {}

  static Optional<StandbyCluster> read(
      DynamicValues root, List<String> warnings, Map<String, String> unused) {
    var section = root.object(StandbyCluster.KEY);
    var hosts = hosts(section, warnings);
    var slot =
        section.read(
            "primary_slot_name",
            "none",
            "a valid slot name",
            it -> Optional.of(it.toString().strip()).filter(SLOT.asMatchPredicate()));
    var name =
        section
            .read(
                "application_name",
                "NAME@SCOPE",
                "a name of at most 63 printable ASCII characters",
                it -> Quantity.parameter(it).filter(NAME.asMatchPredicate()))
            .filter(it -> !it.isEmpty());
    var parameters = new TreeMap<String, String>();
    for (var key : PARAMETERS) {
      section
          .read(key, "none", "a single value", Quantity::parameter)
          .filter(it -> !it.isBlank())
          .ifPresent(it -> parameters.put(key, it));
    }
    if (EffectiveTags.delay(parameters).isEmpty()) {
      parameters.remove(Tags.DELAY);
    }
    var methods = section.lines("create_replica_methods");
    section.finish(Map.of(), unused);
    if (StandbyCluster.isIn(Map.of(StandbyCluster.KEY, section.values()))) {
      return Optional.of(new StandbyCluster(hosts, slot, parameters, methods, name));
    }
    if (section.values().values().stream().anyMatch(Objects::nonNull)) {
      warnings.add("standby_cluster is ignored: it needs host, port or restore_command");
    }
    return Optional.empty();
  }

  /** As in libpq: lists separated by commas, and one port for all hosts or one for each. */
  private static List<Endpoint> hosts(DynamicValues section, List<String> warnings) {
    var names = words(section, "host", "a comma-separated list of hosts", HOST.asMatchPredicate());
    var ports =
        words(section, "port", "a comma-separated list of ports", StandbyClusterKeys::isPort);
    var hosts = names.isEmpty() && !ports.isEmpty() ? List.of("localhost") : names;
    if (ports.size() > 1 && ports.size() != hosts.size()) {
      warnings.add(
          "standby_cluster.port has %d values for %d hosts: the first is used for all"
              .formatted(ports.size(), hosts.size()));
    }
    return IntStream.range(0, hosts.size())
        .mapToObj(at ->
            new Endpoint(
                hosts.get(at),
                ports.isEmpty()
                    ? PORT
                    : Integer.parseInt(ports.get(ports.size() == hosts.size() ? at : 0))))
        .toList();
  }

  private static List<String> words(
      DynamicValues section, String key, String kind, Predicate<String> isValid) {
    Function<Object, Optional<List<String>>> split =
        json ->
            Optional.of(
                    Stream.of(json.toString().split(",", -1))
                        .map(String::strip)
                        .filter(it -> !it.isEmpty())
                        .toList())
                .filter(all -> all.stream().allMatch(isValid));
    return section.read(key, "none", kind, split).orElse(List.of());
  }

  private static boolean isPort(String text) {
    return text.matches("[1-9][0-9]{0,4}") && Integer.parseInt(text) <= 65_535;
  }
}
